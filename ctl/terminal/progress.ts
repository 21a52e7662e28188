/**
 * What this process is doing or waiting for. There is one line for it, which any command may set.
 * Without `enableProgress` nothing is shown, as in tests.
 */
import { visibleLine } from "../../base/index.ts";
import { ProgressLine, type Screen } from "./progress-line.ts";

let screen: Screen | null = null;
let line: ProgressLine | null = null;
let current = "";

export function enableProgress(on: Screen): void {
  screen = on;
}

/** Names the step that begins now, such as "Comparing the pages"; "" ends it. */
export function showProgress(step: string, detail = ""): void {
  if (screen === null || (step === "" && line === null)) return;
  if (line === null) {
    line = new ProgressLine(screen);
    process.once("exit", () => showProgress(""));
  }
  line.show(visibleLine(detail === "" ? step : `${step}: ${detail}`), step === current);
  current = step;
}

/** Shows the step during the work, and then the former one again. "" is for a question. */
export async function withProgress<Result>(
  step: string,
  work: () => Promise<Result>,
): Promise<Result> {
  const former = current;
  showProgress(step);
  try {
    return await work();
  } finally {
    showProgress(former);
  }
}

/** Every write to the terminal goes through this, so that it does not meet the line. */
export function besideProgress(write: () => void): void {
  if (line === null) write();
  else line.makeRoom(write);
}
