/** Bytes of a report per part: small enough for the link, even when a third larger as text. */
export const REPORT_PART_BYTES = 36 * 1024;

/**
 * A part of the report that a node writes about itself for its peer. It is requested like a file,
 * by its name. The first part begins a new report; an empty part is past the end.
 */
export interface ReportPart {
  /** From 0. */
  readonly number: number;
  /** The period that it covers, wall-clock milliseconds; 0: from the beginning, until now. */
  readonly sinceMs: number;
  readonly untilMs: number;
}

const NAME = /^lb-cluster report (\d{1,6}) (\d{1,16}) (\d{1,16})$/;

/** The name under which a node shows this part. */
export function reportPartName({ number, sinceMs, untilMs }: ReportPart): string {
  return `lb-cluster report ${number} ${sinceMs} ${untilMs}`;
}

/** The part that a name stands for; null: it is an ordinary file name. */
export function parseReportPart(name: string): ReportPart | null {
  const numbers = NAME.exec(name)?.slice(1).map(Number);
  if (numbers === undefined) return null;
  const [number = 0, sinceMs = 0, untilMs = 0] = numbers;
  return { number, sinceMs, untilMs };
}

/** The name under which a node shows what `lbctl doctor` finds there. */
export const DOCTOR_FILE = "lb-cluster doctor";
