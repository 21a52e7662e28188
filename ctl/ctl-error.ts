import { type Problem, renderProblem } from "../agent/core/model/index.ts";
import { visibleLine } from "../base/index.ts";
import { PROGRAM } from "./program-name.ts";

/** Exit codes of `lbctl`, as docs/reference/codes.md lists them. */
export const EXIT = { done: 0, failed: 1, refused: 2, unreachable: 3, amiss: 4 } as const;

/** Ends a command with an exit code and lines for standard error, each printed after `Error: `. */
export class CtlError extends Error {
  readonly exitCode: number;
  readonly lines: readonly string[];

  constructor(exitCode: number, ...lines: readonly string[]) {
    super(lines.join("; "));
    this.exitCode = exitCode;
    this.lines = lines;
  }
}

/** The agent ended while it was asked. */
export class AgentEndedError extends CtlError {
  constructor() {
    super(EXIT.unreachable, "lb-agent on this host ended before it had answered");
  }
}

/** The user may not even ask the agent. */
export class NoAccessError extends CtlError {}

/** The cluster or this host could not carry out the command. */
export function failed(...lines: readonly string[]): CtlError {
  return new CtlError(EXIT.failed, ...lines);
}

/** The command line or its input is wrong. */
export function refused(...lines: readonly string[]): CtlError {
  return new CtlError(EXIT.refused, ...lines);
}

/** Wrong arguments; `usage` is the expected command line after `lbctl`. */
export function badUsage(usage: string): CtlError {
  return refused(`usage: ${PROGRAM} ${usage}`);
}

/** Refuses the command with these lines, unless there are none. */
export function refuseAll(lines: readonly string[]): void {
  if (lines.length > 0) throw refused(...lines);
}

/** Problems that a check of the input has found, one per line. */
export function refusedBy(problems: readonly Problem[]): CtlError {
  return new CtlError(EXIT.refused, ...problems.map((each) => visibleLine(renderProblem(each))));
}

/** The agent is missing, does not answer or has another version, or the user lacks permission. */
export function unreachable(...lines: readonly string[]): CtlError {
  return new CtlError(EXIT.unreachable, ...lines);
}

export function isUnreachable(error: unknown): error is CtlError {
  return error instanceof CtlError && error.exitCode === EXIT.unreachable;
}

/** The result of the work, or the `CtlError` that ended it. Other errors are thrown. */
export async function orError<Result>(work: Promise<Result>): Promise<Result | CtlError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CtlError) return error;
    throw error;
  }
}

/** The error for a system call that failed with `code`, with a hint if root would be allowed. */
export function systemFailure(code: string, line: string): CtlError {
  if (!["EACCES", "EPERM", "EROFS"].includes(code)) return failed(line);
  return unreachable(process.getuid?.() === 0 ? line : `${line}; run as root`);
}

/** The code of a system error such as `ENOENT`; "" for anything else. */
export function systemCode(error: unknown): string {
  const isSystem = error instanceof Error && "code" in error && typeof error.code === "string";
  return isSystem ? String(error.code) : "";
}
