/** The kinds of failure, how the current settings cope with each, and the timing behind that. */
import {
  type Coverage,
  INSTANT_MS,
  isInstant,
  SEVERAL_FAILURES,
  TOKENS_PER_TIMEOUT,
  WITHOUT_END_MS,
} from "../../../agent/core/model/index.ts";

/** One line for each failure: whether it is covered, by what, and the worst case. */
export function renderCoverage(coverage: readonly Coverage[]): readonly string[] {
  const width = Math.max(...coverage.map(({ failure }) => failure.length));
  return coverage.map((one) => {
    const { failure, isCovered, by } = one;
    const mark = isCovered ? "covered" : "NOT COVERED";
    const worst = [renderOwners(one), renderOutage(one)].filter((text) => text !== "");
    return `${failure.padEnd(width)}  ${mark}: ${[by, ...worst].join("; ")}`;
  });
}

function renderOwners({ twoOwnersMs }: Coverage): string {
  if (twoOwnersMs === 0) return "";
  return twoOwnersMs === WITHOUT_END_MS
    ? "two owners until it heals"
    : `two owners for at most ${twoOwnersMs} ms`;
}

function renderOutage({ failure, outageMs, waitsForDevice, isCovered }: Coverage): string {
  if (failure === SEVERAL_FAILURES) return "no bound for the outage";
  if (outageMs === WITHOUT_END_MS) {
    return isCovered ? "no service until both are back" : "no service until an operator steps in";
  }
  if (outageMs === 0 && !waitsForDevice) return "";
  const device = waitsForDevice ? ", the time of the device" : "";
  return `outage at most ${outageMs} ms${device} and the start of the resources`;
}

/** One sentence for the timing of a cluster. */
export function renderTiming(timing: { profile: string; tokenTimeoutMs: number }): string {
  const { tokenTimeoutMs } = timing;
  if (isInstant(timing)) {
    return (
      `a token every ${INSTANT_MS.token} ms; a node is lost after ${tokenTimeoutMs} ms without ` +
      "one, or after about 30 ms if its addresses are silent too"
    );
  }
  const { calm, restless } = TOKENS_PER_TIMEOUT;
  return (
    `a token every ${tokenTimeoutMs / calm} ms, ${tokenTimeoutMs / restless} ms while ` +
    `something is wrong; a node is lost after ${tokenTimeoutMs} ms without one`
  );
}
