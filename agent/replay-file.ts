/** `lb-agent replay FILE`: repeats what an agent decided, from its recording. */
import { readFileSync } from "node:fs";
import { messageOf, visibleLine } from "../base/index.ts";
import { RELEASE } from "./core/model/index.ts";
import { type RecordingHead, type ReplayResult, replayRecording } from "./recording/index.ts";

/** The output of the command, and its exit status. */
export interface ReplayAnswer {
  readonly status: 0 | 1 | 2;
  /** Lines about the replay, for standard output. */
  readonly lines: readonly string[];
  /** Reason why the replay is missing or incomplete. */
  readonly problem?: string;
}

/**
 * Status 0: this release decides the same. 1: it decides differently, or the recording is damaged
 * or of another release.
 */
export function replayFile(words: readonly string[]): ReplayAnswer {
  const [path] = words;
  if (path === undefined || words.length > 1) {
    return { status: 2, lines: [], problem: "usage: lb-agent replay FILE" };
  }
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    return { status: 1, lines: [], problem: messageOf(error) };
  }
  return describeReplay(path, replayRecording(text));
}

function describeReplay(path: string, result: ReplayResult): ReplayAnswer {
  if (result.kind === "damaged") {
    const { line, steps, problem } = result;
    const before = steps === 0 ? "" : `; the ${steps} steps before it led to the same decisions`;
    return {
      status: 1,
      lines: [],
      problem: visibleLine(`${path}: line ${line}: ${problem}${before}`),
    };
  }
  if (result.kind === "foreign") {
    const problem =
      `${path}: recorded by release ${result.head.release}, and this is ${RELEASE}; unpack the ` +
      'package of that release, and run "node usr/lib/lb-cluster/lb-agent.cjs replay FILE" there';
    return { status: 1, lines: [], problem: visibleLine(problem) };
  }
  const head = describeHead(result.head);
  if (result.kind === "same") {
    return { status: 0, lines: [...head, `${result.steps} steps: all decided the same`] };
  }
  const { step, line, time, event, recorded, decided } = result.difference;
  const lines = [
    ...head,
    `step ${step} (line ${line}) at ${time}, event ${event}: decided differently`,
    `  recorded:     ${recorded}`,
    `  this release: ${decided}`,
  ];
  return { status: 1, lines: lines.map(visibleLine) };
}

function describeHead({ node, began, release }: RecordingHead): readonly string[] {
  return [visibleLine(`${node} from ${began}, release ${release}`)];
}
