// Every short sequence of events, played on the real core. People meet what is unlikely and short,
// which seeds seldom bring. A sequence is a scenario: one that fails is printed as such.

import { playScenario, ScenarioError } from "./scenario-script.ts";

/** What happens, and what ends it; nothing has to end an event without `end`. */
interface SearchEvent {
  readonly begin: readonly string[];
  readonly end?: string;
}

/** Host a has the address at first. */
const EVENTS: readonly SearchEvent[] = [
  { begin: ["cut cluster"], end: "heal cluster" },
  { begin: ["partition"], end: "heal partition" },
  { begin: ["cut frames of a"], end: "heal frames of a" },
  { begin: ["cut frames of b"], end: "heal frames of b" },
  { begin: ["unplug a"], end: "plug in a" },
  { begin: ["crash a", "run 1 s", "boot a"] },
  { begin: ["crash b", "run 1 s", "boot b"] },
  { begin: ["kill agent of a"] },
  { begin: ["restart agent of b"] },
  { begin: ["hang agent of a"], end: "unhang agent of a" },
  { begin: ["pause a with its clock"], end: "resume a" },
  { begin: ["pause b"], end: "resume b" },
  {
    begin: ["ask a: property maintenance-mode is true"],
    end: "ask b: property maintenance-mode is false",
  },
  { begin: ["ask a: standby a"], end: "ask a: unstandby a" },
  { begin: ["ask a: a steps aside for 5 s, drains 5 s"] },
];

const PROTECTIONS = ["", ", with a fence device", ", with a witness", ", with watchdogs"] as const;

/** Within a handover; just after a token timeout; after a witness or a device has decided. */
const SPACINGS_MS = [60, 1300, 7000] as const;

/** What still lasts after a sequence ends one by one, the last first, each after this time. */
const LASTS_MS = 4000;
/** A watchdog is waited for, or a node that starts alone waits, before the first of them ends. */
const SETTLES_MS = { usual: 8000, withWatchdogs: 15_000 };

/** A part of the search, for one worker. */
export interface SearchOrder {
  /** Number of events, and the places in the list of all such scenarios. */
  readonly length: number;
  readonly from: number;
  readonly to: number;
  /** Absent: a plain segment. */
  readonly network?: string | undefined;
  /** The token timeout; absent: 1000 ms. */
  readonly token?: number | undefined;
}

/** The scenarios of a part that break a rule, each with that rule as a comment. */
export function searchPart({ length, from, to, network, token }: SearchOrder): readonly string[] {
  const sequences = listSequences(length);
  const broken: string[] = [];
  for (let index = from; index < to; index++) {
    const plain = scenarioAt(sequences, index, token ?? 1000);
    const text = network === undefined ? plain : plain.replace("\n", `\n> network ${network}\n`);
    try {
      playScenario(text);
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const [rule] = (error instanceof ScenarioError ? error.message : String(error)).split("\n");
      broken.push(`# ${rule}\n${text}`);
    }
  }
  return broken;
}

/** Number of scenarios with so many events. */
export function countScenarios(length: number): number {
  return listSequences(length).length * PROTECTIONS.length * SPACINGS_MS.length;
}

interface Sequence {
  /** The commands of each event. */
  readonly steps: readonly (readonly string[])[];
  /** The commands that end what still lasts, the oldest first. */
  readonly lasting: readonly string[];
}

/** The end of an event is an event too. What lasts does not begin a second time. */
function listSequences(length: number): readonly Sequence[] {
  if (length === 0) return [{ steps: [], lasting: [] }];
  return listSequences(length - 1).flatMap(({ steps, lasting }) =>
    EVENTS.map(({ begin, end }): Sequence => {
      if (end === undefined) return { steps: [...steps, begin], lasting };
      return lasting.includes(end)
        ? { steps: [...steps, [end]], lasting: lasting.filter((each) => each !== end) }
        : { steps: [...steps, begin], lasting: [...lasting, end] };
    }),
  );
}

function scenarioAt(sequences: readonly Sequence[], index: number, tokenMs: number): string {
  const protection = PROTECTIONS[index % PROTECTIONS.length] ?? "";
  const rest = Math.floor(index / PROTECTIONS.length);
  const spacingMs = SPACINGS_MS[rest % SPACINGS_MS.length];
  const sequence = sequences[Math.floor(rest / SPACINGS_MS.length)];
  if (sequence === undefined) throw new RangeError(`scenario ${index}: there are fewer`);
  const settlesMs = protection.includes("watchdogs") ? SETTLES_MS.withWatchdogs : SETTLES_MS.usual;
  const commands = [
    `cluster of token ${tokenMs} ms, supervised${protection}`,
    ...["start a", "start b", "run 1 s", "create protected warm on a", "run 2 s"],
    "expect one owner of ip",
    ...sequence.steps.flatMap((step, at) => (at === 0 ? step : [`run ${spacingMs} ms`, ...step])),
    `run ${settlesMs} ms`,
    ...sequence.lasting
      .toReversed()
      .flatMap((end, at) => (at === 0 ? [end] : [`run ${LASTS_MS} ms`, end])),
    "recover with ip, copy",
  ];
  return commands.map((command) => `> ${command}\n`).join("");
}
