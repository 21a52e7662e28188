/** Plays seeds, and shortens the history of one that fails. */
import { Dice } from "../../sim/dice.ts";
import { HostPair } from "./host-pair.ts";
import { PROPERTIES } from "./judge-files.ts";
import { type Played, playHistory } from "./play-history.ts";
import { drawSite, renderSite } from "./random-site.ts";
import { drawSteps, type Step } from "./random-steps.ts";

const VIOLATIONS_SHOWN = 4;
/** From here on, the site of each seed has access rules and a checkout. */
const FIRST_SEED_WITH_RULES = 1_000_000_000;

export class SeedSearch {
  readonly #pair = new HostPair();

  play(seed: number): Promise<Played> {
    return this.#play(seed, drawHistory(seed).steps);
  }

  /** The report of a failed seed, without the steps that its first violation does not need. */
  async explain(seed: number, played: Played, isVerbose = false): Promise<string> {
    const property = played.violations[0]?.property;
    let [{ steps }, shortest] = [drawHistory(seed), played];
    const tries = async (fewer: readonly Step[]): Promise<boolean> => {
      const result = await this.#play(seed, fewer);
      if (result.violations.every((one) => one.property !== property)) return false;
      [steps, shortest] = [fewer, result];
      return true;
    };
    for (let at = steps.length - 1; at >= 0; at--) {
      if (await tries(steps.toSpliced(at, 1))) continue;
      for (const simplify of SIMPLER) {
        const step = steps[at];
        const simpler = step && simplify(step);
        if (simpler) await tries(steps.with(at, simpler));
      }
    }
    return renderPlayed(seed, shortest, isVerbose);
  }

  close(): Promise<void> {
    return this.#pair.close();
  }

  #play(seed: number, steps: readonly Step[]): Promise<Played> {
    return playHistory(this.#pair, drawHistory(seed).site, steps);
  }
}

/** Each gives a step without one of its parts; false: it has none. */
const SIMPLER: readonly ((step: Step) => Step | false)[] = [
  (step) => "fault" in step && step.fault !== null && { ...step, fault: null },
  (step) => "during" in step && step.during.length > 0 && { ...step, during: [] },
  (step) => step.kind === "deploy" && step.config !== null && { ...step, config: null },
  (step) => step.kind === "deploy" && step.pages.length > 0 && { ...step, pages: [] },
  (step) => step.kind === "deploy" && step.release !== 0 && { ...step, release: 0 },
];

/** `N` or `FIRST-LAST`, or several of them with commas. */
export function parseSeeds(text: string): readonly number[] {
  return text.split(",").flatMap((part) => {
    const [, first = "", last = first] = /^(\d+)(?:-(\d+))?$/.exec(part) ?? [];
    const length = Number(last) - Number(first) + 1;
    if (first === "" || length < 1) throw new Error(`seeds "${text}": expected N or FIRST-LAST`);
    return Array.from({ length }, (_, at) => Number(first) + at);
  });
}

/** `isVerbose`: with the output of all commands, and not only of the last one. */
export function renderPlayed(seed: number, { violations, trace }: Played, isVerbose: boolean) {
  const last = trace.findLast(({ output }) => output !== undefined);
  const steps = trace.flatMap((one) => {
    const output = isVerbose || one === last ? (one.output?.match(/.+/g) ?? []) : [];
    return [one.line, ...output.map((line) => `    | ${line}`)];
  });
  const found = violations.slice(0, VIOLATIONS_SHOWN).map(({ property, text }) => {
    return `${property}: ${text}\n    expected: ${PROPERTIES[property]}`;
  });
  const lines = [...renderSite(drawHistory(seed).site), ...steps, ...new Set(found)];
  const again = `npm run test:long -- site-files --seeds ${seed}`;
  return [`seed ${seed}; to repeat it: ${again}`, ...lines].join("\n  ");
}

function drawHistory(seed: number) {
  const site = drawSite(new Dice(seed, "site"), seed >= FIRST_SEED_WITH_RULES);
  return { site, steps: drawSteps(new Dice(seed, "steps"), site) };
}
