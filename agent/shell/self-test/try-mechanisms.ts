/** Runs the trials of the self-test. Call it only in an empty network namespace. */
import { type Mechanism, type MechanismResult, messageOf, oneLine } from "../../../base/index.ts";
import { untilAborted } from "../clock.ts";
import { makeLinks, TRIAL_MAX_MS, TRIALS, type Trial } from "./trials.ts";

const PROBLEM_MAX_CHARACTERS = 200;

type Outcome = Omit<MechanismResult, "mechanism">;

/** Tries the mechanisms side by side, so that one which hangs delays no other. */
export function tryMechanisms(mechanisms: readonly Mechanism[]): Promise<MechanismResult[]> {
  const links = judge({ run: makeLinks, late: "ip did not end" });
  return Promise.all(
    mechanisms.map(async (mechanism): Promise<MechanismResult> => {
      const trial = TRIALS[mechanism];
      const made = trial.needsLinks ? await links : null;
      if (made === null || made.outcome === "works") return { mechanism, ...(await judge(trial)) };
      return { mechanism, outcome: "untried", problem: `no veth pair: ${made.problem}` };
    }),
  );
}

async function judge({ run, late }: Trial): Promise<Outcome> {
  const signal = AbortSignal.timeout(TRIAL_MAX_MS);
  const lacks = new Set<string>();
  const problem = await untilAborted(run(signal, lacks).catch(messageOf), signal);
  if (signal.aborted)
    return { outcome: "fails", problem: `${late} in ${TRIAL_MAX_MS / 1000} s`, isLate: true };
  if (problem === null)
    return { outcome: "works", problem: "", ...(lacks.size > 0 && { lacks: [...lacks].sort() }) };
  return { outcome: "fails", problem: oneLine(problem, PROBLEM_MAX_CHARACTERS) };
}
