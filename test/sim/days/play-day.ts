// Plays one day: a pair as `lbctl init` makes it, with mail, in front of a generated site.

import { describeStatus } from "../../../agent/core/agent/index.ts";
import { ratePair } from "../../../agent/core/inspection/index.ts";
import { type Change, subjectKey } from "../../../agent/core/model/index.ts";
import { listFaults, listObservations } from "../../../agent/core/service-watch/index.ts";
import { claimOf } from "../../support/rating/claim-of.ts";
import type { Look } from "../../support/rating/judge-rating.ts";
import { Dice } from "../dice.ts";
import { ask, FIRST_CHANGES, WARM } from "../faults/workload.ts";
import { Simulation, TWO_NODE } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { addApplication } from "./application.ts";
import { composeSite, isWithin, type Site } from "./compose-site.ts";
import { gatherCrowds } from "./crowds.ts";
import { type DayFault, drawFault, mayStrikeDatabase } from "./day-faults.ts";
import { HostMail } from "./host-mail.ts";
import { SiteHost } from "./site-host.ts";
import { SETUP_MS, SiteWorld } from "./site-world.ts";

const LOOK_MS = 1000;
/** A status is made at least this often. */
const CALM_LOOK_MS = 60_000;
/** A handover is over within this time. */
const HANDOVER_MS = 10_000;
/** A day is also played with the simulator of the last release, which starts without the watch. */
const WATCH_ON: Change = { kind: "setProperties", values: { "service-watch": "move" } };

/** Something that an operator would notice. Times count from the start of the day. */
export interface Notice {
  readonly at: number;
  readonly kind: "mail" | "move" | "outage";
  readonly text: string;
}

/** A look, with the rating that decides the exit status, and the codes of the findings. */
export interface DayLook extends Look {
  readonly level: string;
  readonly codes: readonly string[];
}

/** All that a day has shown. */
export interface PlayedDay {
  readonly seed: number;
  readonly world: SiteWorld;
  readonly crowds: readonly string[];
  readonly looks: readonly DayLook[];
  readonly notices: readonly Notice[];
}

export interface DayOrder {
  readonly seed: number;
  /** True: the same day has one real fault. */
  readonly hasFault: boolean;
  /** True: the site has no application of application.ts, and the fault is none of its database. */
  readonly isPlain?: boolean;
  /** A fault that takes the place and the time of the one that the seed draws. */
  readonly instead?: Omit<DayFault, "span">;
  /** See `runDay`. */
  readonly wantsReport?: boolean;
  readonly onLine?: ((line: string) => void) | null;
}

export function playDay(order: DayOrder): PlayedDay {
  const { seed, onLine = null } = order;
  const dice = new Dice(seed, "day");
  const plain = composeSite(seed, dice.split("site"));
  const site = order.isPlain ? plain : addApplication(plain, dice.split("application"));
  const fault = order.hasFault ? chooseFault(site, order, dice) : null;
  const world = new SiteWorld(site, fault, dice.split("world"));
  const crowds = gatherCrowds(world, dice.split("crowds"), seed);
  const options = { tokenTimeoutMs: 5000, isSupervised: true, quorum: TWO_NODE };
  const sim = new Simulation({ seed, ...options, onLine });
  const observer = new Observer(sim, world);
  for (const host of sim.hosts) {
    const catchUp = () => observer.catchUp();
    host.site = new SiteHost(world, host.side, {
      catchUp,
      trace: (line) => sim.write(host.name, line),
    });
    sim.startNode(host.side);
  }
  sim.runMs(SETUP_MS / 2);
  const changes = [...FIRST_CHANGES, WATCH_ON, ...setOwnPaths(site), ...WARM.changes];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "setup", atWallMs: 0 });
  sim.runMs(SETUP_MS / 2);
  observer.begin();
  // The other judges know nothing of this site, and would take most of the time.
  sim.timeline.runUntil(sim.timeline.nowMs + site.lengthMs, () => false);
  return { seed, world, crowds, looks: observer.looks, notices: observer.notices };
}

function chooseFault(site: Site, { isPlain, instead }: DayOrder, dice: Dice): DayFault {
  const drawn = drawFault(site, dice.split("fault"));
  if (instead !== undefined) return { ...instead, span: drawn.span };
  return isPlain ? drawn : mayStrikeDatabase(site, drawn, dice.split("database"));
}

function setOwnPaths({ application: { ownPaths } }: Site): readonly Change[] {
  if (ownPaths.length === 0) return [];
  return [{ kind: "setProperties", values: { "service-watch-paths": ownPaths.join(" ") } }];
}

/** The alerts of one node, and what its last look was based on. */
interface Operator {
  readonly mail: HostMail;
  /** The number of its events that both nodes have got. */
  toldCount: number;
  seen: string;
  look: DayLook | null;
}

/** Keeps the site in step with the pair, and notes what an operator gets to see. */
class Observer {
  readonly looks: DayLook[] = [];
  readonly notices: Notice[] = [];
  readonly #sim: Simulation;
  readonly #world: SiteWorld;
  readonly #operators: readonly [Operator, Operator];
  #beganAtMs = Number.POSITIVE_INFINITY;

  constructor(sim: Simulation, world: SiteWorld) {
    this.#sim = sim;
    this.#world = world;
    const open = (host: Host): Operator => {
      const mail = new HostMail(host, (news) =>
        this.#notice("mail", news.map(({ text }) => text).join("; ")),
      );
      return { mail, toldCount: 0, seen: "", look: null };
    };
    this.#operators = [open(sim.hosts[0]), open(sim.hosts[1])];
  }

  get #nowMs(): number {
    return this.#sim.timeline.nowMs - this.#beganAtMs;
  }

  begin(): void {
    const { timeline } = this.#sim;
    this.#beganAtMs = timeline.nowMs;
    this.#sim.onEvent = (node, code, fields) => this.#record(node, code, fields);
    for (const atMs of this.#world.fault?.span ?? []) timeline.after(atMs, () => this.#strike());
    this.#tick();
  }

  catchUp(): void {
    const world = this.#world;
    world.setupMs = this.#nowMs < 0 ? this.#sim.timeline.nowMs : 0;
    if (this.#nowMs < 0) return;
    world.clock.runUntil(this.#nowMs, () => false);
    const holders = this.#sim.hosts.filter(({ active }) => active.has("ip"));
    // In a handover, clients go to the new host.
    const holder = holders.find(({ side }) => side !== world.holder) ?? holders[0];
    if (holder === undefined || (holders.length > 1 && this.#hasJustMoved())) return;
    if (world.holder !== null && holder.side !== world.holder) this.#notice("move", holder.name);
    world.holder = holder.side;
  }

  /** Both nodes get each event with the next look. */
  #record(node: string, code: string, fields: object): void {
    const host = this.#sim.hosts.find(({ name }) => name === node);
    if (host !== undefined) this.#operators[host.side].mail.record(code, fields);
    if (code === "clientsUnserved") this.#notice("outage", Object.values(fields).join(" "));
  }

  #hasJustMoved(): boolean {
    return this.notices.some(({ kind, at }) => kind === "move" && this.#nowMs - at < HANDOVER_MS);
  }

  #strike(): void {
    this.catchUp();
    const { fault, holder } = this.#world;
    if (fault === null) return;
    const sides = fault.isOfBoth ? ([0, 1] as const) : [holder ?? 0];
    this.#world.struck = isWithin(fault.span, this.#nowMs) ? sides : [];
    this.#sim.write("world", `${fault.name}: on ${this.#world.struck.length} hosts`);
    for (const host of fault.isLossy ? this.#sim.hosts : [])
      this.#sim.service.setFault(host, "loss", this.#world.struck.includes(host.side));
  }

  #tick(): void {
    this.#sim.timeline.after(LOOK_MS, () => this.#tick());
    this.catchUp();
    const events = this.#operators.flatMap(({ mail, toldCount }) => mail.events.slice(toldCount));
    for (const one of this.#operators) one.toldCount = one.mail.events.length;
    for (const host of this.#sim.hosts) {
      const { mail } = this.#operators[host.side];
      const isDue = this.#look(host) || mail.isDue;
      if (isDue || events.length > 0) mail.take({ kind: "happened", events });
    }
  }

  /** True if the status has changed. One is costly, so it is made only after news of the watch. */
  #look(host: Host): boolean {
    const [state, operator] = [host.agent?.state(), this.#operators[host.side]];
    if (state === undefined) throw new RangeError(`the agent of ${host.name} has ended`);
    const { serviceWatch, unserved } = state;
    const { here, there, departure } = serviceWatch;
    const faults = [...listFaults(here, there), ...listFaults(there, here)].map(
      ({ probeState: { subject, outcome }, impact, isShared }) =>
        [subjectKey(subject), outcome, impact, isShared].join(),
    );
    const counts = [here, there].flatMap(({ clients }) => clients?.counts ?? []);
    const served = faults.length > 0 || unserved ? counts.map(({ state }) => state) : [];
    const active = this.#sim.hosts.map((one) => one.active.size);
    const period = Math.floor(this.#nowMs / (departure?.hold || unserved ? 2000 : CALM_LOOK_MS));
    const waits = [here, there].map((view) => listObservations(view).length);
    const seen = [faults, waits, served, active, unserved?.at, departure?.hold, period].join();
    const before = operator.look;
    if (seen !== operator.seen) {
      const status = describeStatus(state, host.clockMs());
      const { level } = ratePair(status);
      const line = `${level}: ${status.findings.map(({ text }) => text).join("; ")}`;
      const codes = status.findings.map(({ code }) => code);
      operator.look = { at: 0, node: host.name, claim: claimOf(status), line, level, codes };
      operator.seen = seen;
    }
    if (operator.look !== null) this.looks.push({ ...operator.look, at: this.#nowMs });
    const hasChanged =
      `${before?.level} ${before?.codes}` !== `${operator.look?.level} ${operator.look?.codes}`;
    if (hasChanged) this.#sim.write(host.name, `status ${operator.look?.line}`);
    return hasChanged;
  }

  #notice(kind: Notice["kind"], text: string): void {
    this.#sim.write("world", `${kind}: ${text}`);
    this.notices.push({ at: this.#nowMs, kind, text });
  }
}
