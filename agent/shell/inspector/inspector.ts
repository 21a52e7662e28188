/**
 * Checks periodically whether this host could run its resources now, and which files and settings
 * they use here. Resources are inspected one after the other, and addresses together. An inspection
 * stops as soon as the node is busy, so that it never disturbs running resources. A check that
 * hangs is abandoned.
 */

import { statfs } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { canonicalJson, compareText, messageOf, type Obstacle } from "../../../base/index.ts";
import { listOwnMacs } from "../../../linux/host-checks/local-addresses.ts";
import { blocks, warns } from "../../../linux/obstacles.ts";
import type { ResourceAgent } from "../../../resource-agents/contract.ts";
import {
  type ComparedFact,
  type HostFacts,
  type HostInspection,
  type Inspection,
  isAddressAgent,
  type OperationRequest,
  type ResourceId,
  type ResourceInspection,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import { untilAborted, untilBeatMs, withTimeLimit } from "../clock.ts";
import { type ActionPorts, queryContext, reasonLine } from "../executor/index.ts";
import { type HostLook, type HostPlan, openHostLooks, readHostFacts } from "./inspect-host.ts";
import { FileDigests, inspectResource, type Look } from "./inspect-resource.ts";
import { openRoutingLooks } from "./read-routing.ts";
import { UnreadFiles } from "./unread-files.ts";

/** Time between two inspections. The core calls a result that is four times as old unknown. */
const INTERVAL_MS = 30_000;
/** The same while there is a problem: an operator may be fixing it, and old findings mislead. */
const AMISS_INTERVAL_MS = 5_000;
/** Time between two readings of how busy and how full the host is, unless somebody asks. */
const FACTS_INTERVAL_MS = 60_000;
/** Time between two checks of the log's folder alone. */
const GLANCE_INTERVAL_MS = 4500;
const TICK_MS = 1000;
/** An agent's metadata are read again after so many inspections: its package may be updated. */
const RESOURCE_AGENTS_KEPT_FOR = 20;
const RESOURCE_MAX_MS = 15_000;
/**
 * Most checks that may hang: each may hold one of the four threads that all file operations of this
 * process share.
 */
const HANGING_MAX = 2;
/** Most facts of an inspection, which has to fit into one message of 1 MiB. */
const FACTS_MAX = { count: 3000, bytes: 700_000 };

/** Ports that the inspector needs. */
export interface InspectorPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  /** A probe of each resource; null while this node is busy. */
  readonly resources: () => readonly OperationRequest[] | null;
  /** True while operations run, or are about to: they must not wait for an inspection. */
  readonly isBusy: () => boolean;
  /** Changes whenever an inspection is worthwhile: after a configuration change or an operation. */
  readonly occasion: () => string;
  /** `askId`: the latest request at the start of the inspection; 0: none. */
  readonly onInspected: (inspection: Inspection, askId: number, hostFacts?: HostFacts) => void;
  /** True for a resource that the cluster has not started on this node. */
  readonly isStoppedHere: (resource: ResourceId) => boolean;
  /** True for a resource that has a copy on each node, wherever the others are. */
  readonly runsEverywhere: (resource: ResourceId) => boolean;
  /** See `ResourceAgentContext`. */
  readonly isPeerAlive?: () => Promise<boolean>;
  readonly listNotes?: (resource: ResourceId) => Promise<ResourceInspection["notes"]>;
  readonly listPages?: (resource: ResourceId) => ResourceInspection["pages"];
  /** See `Look`. */
  readonly needsSockets?: () => boolean;
  readonly describePair?: () => NonNullable<Look["pair"]>;
  /** Reports the host's ports. Its `glance` is called every few seconds. */
  readonly portKeeper?: {
    readonly report: () => Promise<Inspection["ports"]>;
    readonly glance: () => void;
    readonly close: () => Promise<void>;
  };
  /** True while the comparison with the peer finds that this host lacks a route. */
  readonly lacksWayBack?: () => boolean;
  /** Repeats the self-test and the trial of forwarding, if they are due. */
  readonly testSelf?: (isAsked: boolean) => Promise<void>;
  /** Compares the servers' files with the peer's, for an operator who waits. */
  readonly compareSites?: () => Promise<void>;
  readonly host: HostPlan;
  /** Longest wait for one resource, in milliseconds; 15 s by default. */
  readonly resourceMaxMs?: number;
  /** Time between two checks whether an inspection is due; 1 s by default. */
  readonly tickMs?: number;
}

/** Most addresses that are inspected together, or in one routine pass. Each costs a process. */
const ADDRESSES_OF_TURN_MAX = 32;

/** The resources of one inspection. */
interface LookTurns {
  /** One after the other; the resources of a turn are inspected together. */
  readonly turns: readonly (readonly OperationRequest[])[];
  /** Resources that are skipped: their last results stand. */
  readonly resting: readonly OperationRequest[];
}

interface LookHistory {
  /** Number of inspections before this one. */
  readonly pass: number;
  /** False for a resource that has to be inspected even out of turn. */
  readonly mayRest: (order: OperationRequest) => boolean;
}

/** Starts inspecting, a moment after it is called: the start of the agent must not wait for it. */
export function openInspector(ports: InspectorPorts): Inspector {
  const running = new Inspector(ports);
  running.start();
  return running;
}

/** The reasons for one full inspection. */
interface WholeLook {
  readonly askId: number;
  readonly isAsked: boolean;
  /** Nothing but time has passed since the last one. */
  readonly isRoutine: boolean;
}

/** The running inspector. */
export class Inspector {
  readonly #ports: InspectorPorts;
  readonly #digests = new FileDigests();
  readonly #unread = new UnreadFiles();
  readonly #abort = new AbortController();
  #agents = new Map<string, ResourceAgent>();
  /** The last result of each agent, by order: it does not count for other parameters. */
  readonly #last = new Map<string, ResourceInspection>();
  /** Resources whose check has not ended: it is under way, or was abandoned. */
  readonly #hanging = new Set<string>();
  #timer: NodeJS.Timeout | null = null;
  /** The occasion of the last inspection, and that of the last tick. */
  #occasion = "";
  #tickOccasion = "";
  #dueAtMs = 0;
  #pass = 0;
  /** True while a folder is full: a check every second clears the warning with its cause. */
  #isHostAmiss = false;
  readonly #lookAtHost: () => Promise<HostLook>;
  readonly #lookAtRouting = openRoutingLooks();
  #factsDueAtMs = 0;
  #glanceDueAtMs = 0;
  /** Ids of the latest request for an inspection, and of the latest one that was served. */
  #askedId = 0;
  #begunId = 0;
  #reported: Inspection | null = null;

  constructor(ports: InspectorPorts) {
    this.#ports = ports;
    this.#lookAtHost = openHostLooks(ports.host, { addresses: ports.addresses });
  }

  start(): void {
    if (this.#abort.signal.aborted) return;
    this.#timer = setTimeout(() => void this.#tick(), untilBeatMs(this.#ports.tickMs ?? TICK_MS));
  }

  /** Inspects everything again as soon as the node is not busy; ids grow. */
  inspectNow(askId: number): void {
    this.#askedId = askId;
    if (this.#timer === null || this.#abort.signal.aborted) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#tick(), 0);
  }

  async close(): Promise<void> {
    this.#abort.abort();
    if (this.#timer !== null) clearTimeout(this.#timer);
    await this.#ports.portKeeper?.close();
  }

  async #tick(): Promise<void> {
    this.#timer = null;
    this.#glance();
    if (!this.#ports.isBusy()) void this.#ports.testSelf?.(false);
    const occasion = this.#ports.occasion();
    const isAsked = this.#askedId > this.#begunId;
    // Many resources take seconds to inspect, so they wait until the changes have stopped.
    const isChanging = this.#last.size > ADDRESSES_OF_TURN_MAX && occasion !== this.#tickOccasion;
    this.#tickOccasion = occasion;
    const isDue =
      isAsked ||
      (occasion !== this.#occasion && !isChanging) ||
      performance.now() >= this.#dueAtMs ||
      (this.#isHostAmiss && !hasTrouble((await this.#lookAtHost()).host));
    const orders = isDue ? this.#ports.resources() : null;
    if (orders === null) {
      this.start();
      return;
    }
    const isRoutine = !isAsked && occasion === this.#occasion && this.#dueAtMs > 0;
    this.#occasion = occasion;
    this.#dueAtMs = performance.now() + INTERVAL_MS;
    const look = { askId: this.#askedId, isAsked, isRoutine };
    await this.#inspectAll(orders, look);
    this.start();
    // A client that has asked meanwhile does not wait for the next tick as well.
    if (this.#askedId > look.askId) this.inspectNow(this.#askedId);
  }

  /** A full log disk loses the requests' lines at once, so it is noticed within seconds. */
  #glance(): void {
    if (this.#isHostAmiss || performance.now() < this.#glanceDueAtMs) return;
    if (!this.#ports.isBusy()) this.#ports.portKeeper?.glance();
    // Somebody may be adding that route.
    if (this.#ports.lacksWayBack?.()) this.#dueAtMs = Math.min(this.#dueAtMs, performance.now());
    this.#glanceDueAtMs = Number.POSITIVE_INFINITY; // The disk may hang.
    statfs(this.#ports.host.logFolder, (error, space) => {
      this.#glanceDueAtMs = performance.now() + GLANCE_INTERVAL_MS;
      const isFull = error === null && space.blocks > 0 && space.bavail === 0;
      if (isFull) this.#dueAtMs = 0;
    });
  }

  async #inspectAll(orders: readonly OperationRequest[], look: WholeLook): Promise<void> {
    const { askId, isAsked } = look;
    // An explicit request wants the present state, not cached results.
    if (isAsked) this.#pass = 0;
    if (this.#pass % RESOURCE_AGENTS_KEPT_FOR === 0) this.#agents = new Map();
    const tested = isAsked ? this.#ports.testSelf?.(true) : undefined;
    const compared = isAsked ? this.#ports.compareSites?.() : undefined;
    const resources = await this.#inspectResources(orders, look);
    if (resources === null) return;
    await Promise.all([tested, compared]);
    this.#pass += 1;
    this.#begunId = askId;
    const keys = new Set(orders.map((order) => canonicalJson(order)));
    for (const key of this.#last.keys()) if (!keys.has(key)) this.#last.delete(key);
    resources.sort((a, b) => compareText(a.resource, b.resource));
    const { host, disks } = await this.#lookAtHost();
    const wasAmiss = this.#isHostAmiss;
    this.#isHostAmiss = hasTrouble(host);
    // By the old facts, the disk that was full would still count as nearly full.
    if (isAsked || wasAmiss !== this.#isHostAmiss) this.#factsDueAtMs = 0;
    if (this.#isHostAmiss || resources.some(isAmiss)) {
      this.#dueAtMs = Math.min(this.#dueAtMs, performance.now() + AMISS_INTERVAL_MS);
    }
    const facts = await this.#readFacts(orders, disks);
    const routing = await this.#readRouting(orders);
    // While a resource starts or stops, its state and its sockets do not match.
    const ports = this.#ports.isBusy()
      ? this.#reported?.ports
      : await this.#ports.portKeeper?.report();
    if (this.#abort.signal.aborted) return;
    this.#reported = {
      resources: withinLimit(resources),
      host,
      macs: listOwnMacs(),
      ...(routing && { routing }),
      ...(ports && { ports }),
    };
    this.#ports.onInspected(this.#reported, askId, ...facts);
  }

  /** Changed files do not wait the second that addresses take. This answers no request. */
  #reportChangedFacts(found: readonly ResourceInspection[]): void {
    if (this.#reported === null) return;
    const old = this.#reported.resources;
    const fresh = new Map(found.map((one) => [one.resource, one]));
    const resources = withinLimit(old.map((one) => fresh.get(one.resource) ?? one));
    if (resources.every(({ facts }, at) => isDeepStrictEqual(facts, old[at]?.facts))) return;
    this.#reported = { ...this.#reported, resources };
    this.#ports.onInspected(this.#reported, this.#begunId);
  }

  /** Null: the inspection was abandoned. */
  async #inspectResources(
    orders: readonly OperationRequest[],
    { isRoutine }: WholeLook,
  ): Promise<ResourceInspection[] | null> {
    const lastOf = (order: OperationRequest) => this.#last.get(canonicalJson(order));
    const mayRest = (order: OperationRequest): boolean => {
      const last = isRoutine ? lastOf(order) : undefined;
      return last !== undefined && !isAmiss(last);
    };
    const { turns, resting } = planTurns(orders, { pass: this.#pass, mayRest });
    const resources = resting.flatMap((order) => lastOf(order) ?? []);
    const isCopied = (order: OperationRequest) => this.#ports.runsEverywhere(order.resource);
    const coming = { all: addressesOf(orders), copied: addressesOf(orders.filter(isCopied)) };
    for (const turn of turns) {
      if (this.#ports.isBusy()) {
        // There may be a failover: it gets the host to itself, and the inspection is repeated.
        this.#dueAtMs = 0;
        return null;
      }
      if (turn.some(({ agent }) => isAddressAgent(agent))) this.#reportChangedFacts(resources);
      const before = turn.map(lastOf);
      const found = await Promise.all(
        turn.map((order) => this.#inspect(order, isCopied(order) ? coming.copied : coming.all)),
      );
      if (this.#abort.signal.aborted) return null;
      if (hasNewTrouble(before, found) && this.#isDisturbed()) {
        // A move or a restart looks like trouble for a moment. The next inspection decides.
        this.#dueAtMs = 0;
        return null;
      }
      // A change that affects these may also affect the skipped ones.
      if (resting.length > 0 && !isDeepStrictEqual(found, before)) this.#dueAtMs = 0;
      resources.push(...found);
    }
    return resources;
  }

  async #readRouting(orders: readonly OperationRequest[]) {
    const own = orders.filter(({ agent }) => isAddressAgent(agent));
    const held = own.filter(({ resource }) => !this.#ports.isStoppedHere(resource));
    return this.#lookAtRouting(addressesOf(own), addressesOf(held));
  }

  /** True when an operation or a change has overlapped the inspection. */
  #isDisturbed(): boolean {
    return this.#ports.isBusy() || this.#ports.occasion() !== this.#occasion;
  }

  /** Empty while the previous facts are still recent, or while the node is busy. */
  async #readFacts(
    orders: readonly OperationRequest[],
    disks: HostLook["disks"],
  ): Promise<readonly [] | readonly [HostFacts]> {
    const nowMs = performance.now();
    if (nowMs < this.#factsDueAtMs || this.#ports.isBusy()) return [];
    this.#factsDueAtMs = nowMs + FACTS_INTERVAL_MS;
    const { ownAddresses } = this.#ports.host;
    const nics = orders.flatMap(({ parameters }) => parameters["nic"]?.split(":", 1) ?? []);
    const addresses = [...ownAddresses, ...addressesOf(orders)];
    return [await readHostFacts({ disks, addresses, nics }, this.#ports.addresses)];
  }

  async #inspect(
    order: OperationRequest,
    comingAddresses: readonly string[],
  ): Promise<ResourceInspection> {
    const { resource } = order;
    const key = canonicalJson(order);
    const before = this.#last.get(key);
    // A resource that cannot be inspected keeps its last facts, or they would all seem to be gone.
    const kept = { facts: before?.facts ?? [], ...(before?.hasSite && { hasSite: true }) };
    const only = (finding: Obstacle) => ({ resource, findings: [finding], ...kept });
    const maxMs = this.#ports.resourceMaxMs ?? RESOURCE_MAX_MS;
    const late = only(warns(`the check did not end within ${maxMs / 1000} s`));
    if (this.#hanging.has(resource)) return late;
    if (this.#hanging.size >= HANGING_MAX) {
      const others = [...this.#hanging].join(" and ");
      return only(warns(`not checked: the checks of ${others} do not end`));
    }
    const signal = withTimeLimit(this.#abort.signal, maxMs);
    try {
      const agent = await this.#findResourceAgent(renderResourceAgentName(order.agent));
      if (typeof agent === "string") {
        this.#last.delete(key);
        return { ...only(blocks(agent)), facts: [] };
      }
      const context = {
        ...queryContext(order, this.#ports, signal),
        comingAddresses,
        foundBefore: before?.findings ?? [],
        isPeerAlive: async () => (await this.#ports.isPeerAlive?.()) ?? false,
      };
      return (await untilAborted(this.#look(agent, { context, before, key }), signal)) ?? late;
    } catch (error) {
      // One agent's mistake is a finding about its resource, not the end of the daemon.
      const reason = reasonLine(messageOf(error));
      return only(warns(`the check failed unexpectedly: ${reason}`));
    }
  }

  async #look(
    agent: ResourceAgent,
    { key, ...look }: Pick<Look, "context" | "before"> & { readonly key: string },
  ): Promise<ResourceInspection> {
    const { resource } = look.context;
    this.#hanging.add(resource);
    try {
      const isStoppedHere = (): boolean => this.#ports.isStoppedHere(resource);
      const parts = {
        ...look,
        digests: this.#digests,
        unread: this.#unread,
        pass: this.#pass,
        isAtStart: this.#pass === 0 && this.#askedId === 0,
        needsSockets: this.#ports.needsSockets?.() ?? false,
        ...(this.#ports.describePair && { pair: this.#ports.describePair() }),
        isStoppedHere,
      };
      const inspected = await inspectResource(agent, parts);
      const notes = (await this.#ports.listNotes?.(resource)) ?? [];
      const pages = (inspected.hasSite && this.#ports.listPages?.(resource)) || [];
      const found = {
        ...inspected,
        ...(notes.length > 0 && { notes }),
        ...(pages.length > 0 && { pages }),
      };
      this.#last.set(key, found);
      return found;
    } finally {
      this.#hanging.delete(resource);
    }
  }

  async #findResourceAgent(name: string): Promise<ResourceAgent | string> {
    const known = this.#agents.get(name);
    if (known !== undefined) return known;
    const agent = await this.#ports.findResourceAgent(name);
    if (agent === null) return `agent ${name}: is not on this node, or cannot be read`;
    this.#agents.set(name, agent);
    return agent;
  }
}

/**
 * Addresses that resources of the cluster would bring here with a failover: all agents of addresses
 * have them in a parameter of this name. Whether they come before the server that listens on them
 * is for the constraints to say.
 */
function addressesOf(orders: readonly OperationRequest[]): readonly string[] {
  return orders.flatMap(({ parameters }) => parameters["ip"] || []);
}

function hasTrouble(host: HostInspection): boolean {
  const { stateFolder, logFolder, clusterFiles = "", cibFile = "" } = host;
  return [stateFolder, logFolder, clusterFiles, cibFile].some((trouble) => trouble !== "");
}

/** A start would fail here, or something runs that should not. */
function isAmiss({ findings, isStray = false }: ResourceInspection): boolean {
  return isStray || findings.some(({ severity }) => severity === "blocks");
}

function hasNewTrouble(
  before: readonly (ResourceInspection | undefined)[],
  found: readonly ResourceInspection[],
): boolean {
  return found.some((one, at) => {
    const last = before[at];
    return last !== undefined && !isAmiss(last) && isAmiss(one);
  });
}

/** Leaves out the files past the limit. The comparison of the sites covers those of servers. */
function withinLimit(resources: readonly ResourceInspection[]): readonly ResourceInspection[] {
  const left = { ...FACTS_MAX };
  const fits = (fact: ComparedFact): boolean => {
    left.count -= 1;
    left.bytes -= Buffer.byteLength(JSON.stringify(fact));
    return left.count >= 0 && left.bytes >= 0;
  };
  const all = resources.flatMap(({ facts }) => facts);
  const isFile = ({ name }: ComparedFact): boolean => name.startsWith("/");
  const inOrder = [...all.filter((fact) => !isFile(fact)), ...all.filter(isFile)];
  const cut = new Set(inOrder.filter((fact) => !fits(fact)));
  return resources.map((one) => {
    const facts = one.facts.filter((fact) => !cut.has(fact));
    const count = one.facts.length - facts.length;
    return count === 0 ? one : { ...one, facts, cutCount: count + (one.cutCount ?? 0) };
  });
}

/**
 * Puts addresses last: to ask who else has one takes a second. If they came first, a takeover right
 * after the agent's start would find the servers' configuration unread, and read it during the
 * outage.
 */
export function planTurns(
  orders: readonly OperationRequest[],
  { pass, mayRest }: LookHistory,
): LookTurns {
  const isAddress = ({ agent }: OperationRequest): boolean => isAddressAgent(agent);
  const hasIp = ({ parameters }: OperationRequest): boolean => Boolean(parameters["ip"]);
  const others = orders.filter((order) => !isAddress(order));
  const alone = [...others.filter((order) => !hasIp(order)), ...others.filter(hasIp)];
  const groups = inTurns(orders.filter(isAddress));
  const resting = groups.filter((_, index) => index !== pass % groups.length).flat();
  const left = new Set(resting.filter(mayRest));
  const together = inTurns(groups.flat().filter((order) => !left.has(order)));
  return { turns: [...alone.map((order) => [order]), ...together], resting: [...left] };
}

function inTurns(orders: readonly OperationRequest[]): readonly (readonly OperationRequest[])[] {
  const length = Math.ceil(orders.length / ADDRESSES_OF_TURN_MAX);
  return Array.from({ length }, (_, index) =>
    orders.slice(index * ADDRESSES_OF_TURN_MAX, (index + 1) * ADDRESSES_OF_TURN_MAX),
  );
}
