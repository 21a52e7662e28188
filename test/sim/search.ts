// Every short sequence of events, played on the real core. People meet what is unlikely and short,
// which seeds seldom bring. A sequence is a scenario: one that fails is printed as such.

import { FAULT_KNOWN_MS } from "./judge/broken-standby.ts";
import { playScenario, ScenarioError } from "./scenario-script.ts";

/** What happens, and what ends it; nothing has to end an event without `end`. */
interface SearchEvent {
  readonly begin: readonly string[];
  readonly end?: string;
  /** The protection that it is a fault of. Absent: it happens with any. */
  readonly needs?: string;
}

const [WITNESS, DEVICE] = [", with a witness", ", with a fence device"];

/** As in a new cluster. */
const PROMISE_TIMES_OUT = "ask a: property witness-promise-timeout is 20s";

/** Host a has the address at first. Sequences of these get every protection and spacing. */
const MAIN_EVENTS: readonly SearchEvent[] = [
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

/** With these, every event happens on either host. */
const FURTHER_EVENTS: readonly SearchEvent[] = [
  { begin: ["unplug b"], end: "plug in b" },
  { begin: ["kill agent of b"] },
  { begin: ["restart agent of a"] },
  { begin: ["hang agent of b"], end: "unhang agent of b" },
  { begin: ["pause a"], end: "resume a" },
  { begin: ["pause b with its clock"], end: "resume b" },
  // The next events meet a host that drains, and whose server waits to be stopped.
  { begin: ["ask a: property drain-timeout is 9s", "ask a: standby a"], end: "ask a: unstandby a" },
  { begin: ["ask b: standby b"], end: "ask b: unstandby b" },
  { begin: ["ask b: b steps aside for 5 s, drains 5 s"] },
  ...["a", "b"].flatMap((host) => [
    { begin: [`ask ${host}: cleanup`] },
    { begin: [`ask ${host}: refresh ip`] },
    { begin: [`kill heartbeat of ${host}`] },
    {
      begin: [`ip monitor hangs on ${host}`, `restart agent of ${host}`],
      end: `ip monitor works again on ${host}`,
    },
    {
      begin: [`agent of ${host} cannot start`, `kill agent of ${host}`],
      end: `agent of ${host} can start`,
    },
  ]),
  { begin: ["ip stop hangs on a"], end: "ip stop works again on a" },
  { begin: ["ip start hangs on b"], end: "ip start works again on b" },
  { begin: ["crash a"], end: "boot a" },
  { begin: ["the witness is down"], end: "the witness is up", needs: WITNESS },
  { begin: ["cut witness from a"], end: "heal witness for a", needs: WITNESS },
  { begin: ["cut witness from b"], end: "heal witness for b", needs: WITNESS },
  { begin: ["the fence device fails"], end: "the fence device works", needs: DEVICE },
  { begin: ["the fence device hangs"], end: "the fence device works", needs: DEVICE },
  { begin: ["ip start fails on b"], end: "ip start works again on b" },
  {
    begin: ["SERVER start fails on b", "SERVER dies on b"],
    end: "SERVER start works again on b",
  },
  {
    begin: ["break way in of b", `run ${FAULT_KNOWN_MS + 500} ms`],
    end: "fix way in of b",
  },
];

/** A server on both hosts, and one that moves with the address; with the resources of each. */
const LAYOUTS = { warm: "ip, copy", pair: "ip, web" } as const;

const PROTECTIONS = ["", DEVICE, WITNESS, ", with watchdogs"] as const;

/** Within a handover; just after a token timeout; after a witness or a device has decided. */
const SPACINGS_MS = [60, 1300, 7000] as const;

const SETTINGS = Object.entries(LAYOUTS).flatMap(([layout, resources]) =>
  SPACINGS_MS.flatMap((spacingMs) =>
    PROTECTIONS.map((protection) => ({ layout, resources, spacingMs, protection })),
  ),
);

type Setting = (typeof SETTINGS)[number];

/** What still lasts after a sequence ends one by one, the last first, each after this time. */
const LASTS_MS = 4000;
/** A watchdog is waited for, or a node that starts alone waits, before the first of them ends. */
const SETTLES_MS = { usual: 8000, withWatchdogs: 15_000 };

/** The events of a night with backups. They have sequences of their own, on a pair of guests. */
const NIGHT_EVENTS: readonly (readonly string[])[] = [
  ...["a", "b"].flatMap((host) => [
    ...[1200, 1800, 2500].map((ms) => [`pause ${host} for ${ms} ms, which loses no connection`]),
    [`ask a: move ip to ${host}`, "run 3 s", "ask a: clear ip", "run 1 s"],
  ]),
  ["the clients of the drain finish"],
];

/** A part of the search, for one worker. */
export interface SearchOrder {
  /** Number of events, and the places in the list of all such scenarios. */
  readonly length: number;
  readonly from: number;
  readonly to: number;
  /** Every sequence in every setting. Absent: one with a further event gets one, in turn. */
  readonly everySetting?: boolean | undefined;
  /** Only the events that match this regular expression. Absent: all. */
  readonly only?: string | undefined;
  /** Absent: a plain segment. */
  readonly network?: string | undefined;
  /** The token timeout; absent: 1000 ms. */
  readonly token?: number | undefined;
}

/** The scenarios of a part that break a rule, each with that rule as a comment. */
export function searchPart(order: SearchOrder): readonly string[] {
  const broken: string[] = [];
  for (const text of listScenarios(order)) {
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

/** The texts of the scenarios of a part. */
export function listScenarios(order: SearchOrder): readonly string[] {
  const { from, to, network, token = 1000 } = order;
  const render = ([sequence, setting]: readonly [Sequence, Setting]): string => {
    const plain = renderScenario(sequence, setting, token);
    return network === undefined ? plain : plain.replace("\n", `\n> network ${network}\n`);
  };
  return [...listNights(order), ...listCases(order)]
    .slice(from, to)
    .map((one) => (typeof one === "string" ? one : render(one)));
}

type Scope = Omit<SearchOrder, "from" | "to">;

/** Number of scenarios with so many events. */
export function countScenarios(scope: Scope): number {
  return listNights(scope).length + listCases(scope).length;
}

/** They have a timeout and a network of their own, so a search for others leaves them out. */
function listNights({ length, only = "", network, token }: Scope): readonly string[] {
  if (network !== undefined || token !== undefined) return [];
  const wanted = NIGHT_EVENTS.filter((event) => new RegExp(only).test(event.join()));
  const extend = (all: readonly (readonly string[])[]) =>
    all.flatMap((steps) => wanted.map((event) => [...steps, ...event]));
  let sequences: readonly (readonly string[])[] = [[]];
  for (let count = 0; count < length; count++) sequences = extend(sequences);
  return sequences.map((steps) =>
    renderCommands([
      "cluster of token 2100 ms, supervised",
      // Each host checks the new resources within 30 s.
      ...["start a", "start b", "run 3 s", "create warm on a", "run 31 s"],
      ...steps,
      "recover with ip, copy",
    ]),
  );
}

function listCases({
  length,
  everySetting,
  only = "",
}: Scope): readonly (readonly [Sequence, Setting])[] {
  const pattern = new RegExp(only);
  const wanted = [...MAIN_EVENTS, ...FURTHER_EVENTS].filter(({ begin }) =>
    pattern.test(begin.join()),
  );
  // Filtered last, so that a sequence has the setting that it has in the whole search.
  return listSequences(length).flatMap((sequence, index) =>
    SETTINGS.filter(({ layout, spacingMs }, at) => {
      if (!sequence.events.every((one) => wanted.includes(one))) return false;
      if (length === 1) return spacingMs === SPACINGS_MS[0];
      return (
        everySetting ||
        (sequence.events.every((one) => MAIN_EVENTS.includes(one))
          ? layout === "warm"
          : at === index % SETTINGS.length)
      );
    }).flatMap((setting) => {
      const protection = protectionFor(sequence) || setting.protection;
      // Where every setting is played, the others would only repeat this one.
      const isRepeated = protectionFor(sequence) !== "" && setting.protection !== "";
      if (isRepeated && (everySetting || length === 1)) return [];
      return [[sequence, { ...setting, protection }] as const];
    }),
  );
}

/** The protections that the events are faults of; empty: none. */
function protectionFor({ events }: Sequence): string {
  return [WITNESS, DEVICE].filter((one) => events.some(({ needs }) => needs === one)).join("");
}

interface Sequence {
  /** The commands of each event. */
  readonly steps: readonly (readonly string[])[];
  /** The commands that end what still lasts, the oldest first. */
  readonly lasting: readonly string[];
  readonly events: readonly SearchEvent[];
}

/** The end of an event is an event too. What lasts does not begin a second time. */
function listSequences(length: number): readonly Sequence[] {
  if (length === 0) return [{ steps: [], lasting: [], events: [] }];
  return listSequences(length - 1).flatMap(({ steps, lasting, events: before }) =>
    [...MAIN_EVENTS, ...FURTHER_EVENTS].map((event): Sequence => {
      const { begin, end } = event;
      const events = [...before, event];
      if (end === undefined) return { steps: [...steps, begin], lasting, events };
      return lasting.includes(end)
        ? { steps: [...steps, [end]], lasting: lasting.filter((each) => each !== end), events }
        : { steps: [...steps, begin], lasting: [...lasting, end], events };
    }),
  );
}

function renderScenario(sequence: Sequence, setting: Setting, tokenMs: number): string {
  const { layout, resources, protection, spacingMs } = setting;
  const settlesMs = protection.includes("watchdogs") ? SETTLES_MS.withWatchdogs : SETTLES_MS.usual;
  const commands = [
    `cluster of token ${tokenMs} ms, supervised${protection}`,
    ...["start a", "start b", "run 1 s", `create protected ${layout} on a`, "run 2 s"],
    ...(protectionFor(sequence) === WITNESS ? [PROMISE_TIMES_OUT, "run 100 ms"] : []),
    "expect one owner of ip",
    ...sequence.steps.flatMap((step, at) => (at === 0 ? step : [`run ${spacingMs} ms`, ...step])),
    `run ${settlesMs} ms`,
    "await service",
    ...sequence.lasting
      .toReversed()
      .flatMap((end, at) => (at === 0 ? [end] : [`run ${LASTS_MS} ms`, "await service", end])),
    `recover with ${resources}`,
  ];
  const server = layout === "warm" ? "copy" : "web";
  return renderCommands(commands.map((command) => command.replace("SERVER", server)));
}

function renderCommands(commands: readonly string[]): string {
  return commands.map((command) => `> ${command}\n`).join("");
}
