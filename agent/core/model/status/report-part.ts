/**
 * Bytes of a report in one part: even a third larger as text, it is no burden between the nodes.
 */
export const REPORT_PART_BYTES = 36 * 1024;

/**
 * A part of the report that a node makes of itself for the other one. It is asked for like a file,
 * by its name. The first part begins a new report; one without text is behind the end.
 */
export interface ReportPart {
  /** From 0. */
  readonly number: number;
  /** The time that it is about, wall-clock milliseconds; 0: from the beginning, until now. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

const NAME = /^lb-cluster report (\d{1,6}) (\d{1,16}) (\d{1,16})$/;

/** The name under which a node shows this part. */
export function reportPartName({ number, sinceMs, untilMs }: ReportPart): string {
  return `lb-cluster report ${number} ${sinceMs} ${untilMs}`;
}

/** Null: the name of a file. */
export function parseReportPart(name: string): ReportPart | null {
  const numbers = NAME.exec(name)?.slice(1).map(Number);
  if (numbers === undefined) return null;
  const [number = 0, sinceMs = 0, untilMs = 0] = numbers;
  return { number, sinceMs, untilMs };
}

/** The name under which a node shows what `lbctl doctor` finds there. */
export const DOCTOR_FILE = "lb-cluster doctor";
