/**
 * The ports for clients in `init`, `join` and `config restore`. A pair is no more exposed than the
 * single server was: a port is opened only where nobody has limited it, and otherwise stays closed,
 * with the command in a note.
 */
import { addressFamily } from "../../base/index.ts";
import { readListening, readUdpSockets } from "../../linux/host-checks/index.ts";
import type { ChangeRecord } from "../../migrations/index.ts";
import type { OpenedPort } from "../doctor/check-exposure.ts";
import { isSubset } from "../firewall/address-sets.ts";
import type { HostFirewall } from "../firewall/host-firewall.ts";
import { admit, packetFor } from "../firewall/packet-filter.ts";
import { type FirewalldConfig, filterOf, listsPort } from "../firewall/read-firewalld.ts";
import {
  describeAccess,
  findGaps,
  hasAddress,
  isOpenToAll,
  listPartialLimits,
  listRules,
  namePorts,
  type Place,
  type SiteAccess,
  toUnnamed,
} from "../firewall/site-access.ts";
import { type InitStep, type Note, planZones, SERVICES, WEB_PORTS } from "./plan-steps.ts";

/** Ends the key of a step that opens ports for clients. A record may have one step for a zone. */
const FOR_CLIENTS = " for clients";

/** This host, as its clients meet it. */
export interface Entrance {
  readonly firewall: HostFirewall;
  readonly places: readonly Place[];
}

export interface ClientPlan {
  readonly steps: readonly InitStep[];
  readonly notes: readonly Note[];
  /** Why the command has to stop, unless it is forced. */
  readonly obstacles: readonly string[];
  /** Set if clients of the other host will not reach this one. It is the last word of a command. */
  readonly warning?: string;
}

/** A port that a zone of firewalld does not open for everybody. */
interface Closed {
  readonly need: string;
  readonly zone: string;
  readonly when: readonly string[];
  /** True if a rule opens this very port for some clients. */
  readonly isLimited: boolean;
}

/** The host whose firewall this one follows. `access` is undefined where it is not known. */
export interface Model {
  readonly name: string;
  readonly access: SiteAccess | undefined;
  /** False if the description may be outdated, which is reason enough to open nothing. */
  readonly mayOpen: boolean;
}

/** The plan of the host that brings servers into the pair. `added`: the ports of each new one. */
export function planFirstHost(
  entrance: Entrance,
  needs: readonly string[],
  added: readonly (readonly string[])[],
): ClientPlan {
  const closed = findClosed(entrance, needs);
  const isOpen = (need: string) => closed.every((one) => one.need !== need || one.when.length > 0);
  const chosen = added.flatMap((own) => choosePorts(own, own.filter(isOpen)));
  const wanted = closed.filter(({ need }) => chosen.includes(need));
  const [rule] = [...entrance.firewall.ownRules, ...listOtherZones(entrance, wanted)];
  const [opened, withheld] = rule === undefined ? [wanted, []] : [[], wanted];
  const left = closed.filter((one) => !wanted.includes(one) && !one.isLimited);
  const limits = listPartialLimits(describeAccess(entrance.firewall, needs, entrance.places));
  const limited = {
    text: `the firewall limits who reaches ${namePorts(limits)}; both hosts need these rules`,
    command: listRules(limits).join("\n"),
  };
  const notes = [
    ...(limits.length > 0 ? [limited] : []),
    ...noteClosed(withheld, `firewalld has ${rule}`),
    ...noteClosed(left, ""),
  ];
  return { steps: planOpening(opened), notes, obstacles: [] };
}

/** The plan of a host that gets the site of another one. It never opens more than that has. */
export function planLikeModel(
  entrance: Entrance,
  needs: readonly string[],
  { name, access, mayOpen }: Model,
): ClientPlan {
  const closed = findClosed(entrance, access?.needs ?? needs);
  if (access === undefined) {
    const unknown = `the firewall of ${name} is not known here`;
    const advice = { text: `${unknown}; if it limits clients, add the same rules`, command: "" };
    const left = closed.filter(({ isLimited }) => !isLimited);
    return {
      steps: [],
      notes: [advice, ...noteClosed(left, unknown)],
      obstacles: [],
      ...warnOfClosed(left),
    };
  }
  const own = describeAccess(entrance.firewall, access.needs, entrance.places);
  const isOpenThere = ({ need, zone, when }: Closed): boolean => {
    const [running] = entrance.firewall.firewalld;
    const inZone = entrance.places.filter(({ nic }) => running?.zoneOfNic(nic)?.name === zone);
    const names = inZone.map((place) => place.name);
    return isOpenToAll(access, need, when.length > 0 ? "later" : "now", names);
  };
  const opened = closed.filter((one) => mayOpen && !one.isLimited && isOpenThere(one));
  const left = closed.filter(
    (one) => !opened.includes(one) && isOpenToAll(access, one.need, "now"),
  );
  const gaps = findGaps(access, own);
  // Clients that the other host admits and this one does not would be lost in a failover.
  const stricter = findGaps(own, access).map(({ limit }) => limit.need);
  const shown = [
    ...gaps.map(({ limit }) => limit),
    ...listPartialLimits(access).filter(({ need }) => stricter.includes(need)),
  ];
  const effect = gaps.length > 0 ? "would admit more clients" : "keeps out some of its clients";
  const differing = {
    text: `this host ${effect}; ${name} has these rules for ${namePorts(shown)}`,
    command: listRules(shown).join("\n"),
  };
  const lost = [...left.filter(({ when }) => when.length === 0), ...(gaps.length > 0 ? [] : shown)];
  const example = gaps.find((gap) => gap.example !== "")?.example;
  const obstacle =
    `${name} limits who reaches ${namePorts(gaps.map(({ limit }) => limit))}, and this host ` +
    `would ${example === undefined ? "not" : `also admit ${example}`}; give it the same limit ` +
    "(see above), or go on with --force";
  return {
    steps: planOpening(opened),
    notes: [...(shown.length > 0 ? [differing] : []), ...noteClosed(left, "")],
    obstacles: gaps.length > 0 ? [obstacle] : [],
    ...warnOfClosed(lost),
  };
}

/** The ports at which any program of this host would also answer at a new address. */
export function listHostPorts(): readonly string[] {
  const sockets = { tcp: readListening(), udp: readUdpSockets() };
  return Object.entries(sockets).flatMap(([protocol, all]) =>
    all.flatMap(({ ip, port }) => (ip === "0.0.0.0" || ip === "::" ? `${port}/${protocol}` : [])),
  );
}

/** Finds new virtual addresses that would bypass rules which name the present addresses. */
export function checkNewAddresses(
  { firewall, places }: Entrance,
  needs: readonly string[],
  ips: readonly string[],
): ClientPlan {
  const accessAt = (place: Place): SiteAccess => ({
    ...describeAccess(firewall, [...new Set(needs)], [{ ...place, name: "" }]),
    places: [""],
  });
  const found = places
    .filter(({ name }) => ips.includes(name))
    .flatMap((place) => {
      const present = places.find(
        (one) =>
          !ips.includes(one.name) &&
          hasAddress(one) &&
          one.nic === place.nic &&
          addressFamily(one.ip) === addressFamily(place.ip),
      );
      if (present === undefined) return [];
      const gapsTo = (model: Place) =>
        findGaps(accessAt(model), accessAt(place)).map(({ limit }) => limit);
      // A rule that opens a port at the new address by its number is the operator's choice.
      const named = gapsTo(toUnnamed(place)).map(({ need }) => need);
      const limits = gapsTo(present).filter(({ need }) => !named.includes(need));
      return limits.length === 0 ? [] : [{ from: present.ip, to: place.ip, limits }];
    });
  return {
    steps: [],
    notes: found.map(({ from, limits }) => ({
      text: `these rules protect ${from}`,
      command: listRules(limits).join("\n"),
    })),
    obstacles: found.map(
      ({ from, to, limits }) =>
        `the firewall limits who reaches ${namePorts(limits)} at ${from}, but not at ${to}; ` +
        "extend the rules above to that address, or go on with --force",
    ),
  };
}

/** The entries for these ports that the record of this host says were added to firewalld. */
export function listOpened(record: ChangeRecord | null, needs: readonly string[]) {
  return (record?.entries ?? []).flatMap(({ key, undo }) => {
    const zone = /^zone (\S+)/.exec(key)?.[1];
    return needs.flatMap((need): readonly OpenedPort[] => {
      const [kind, value] = SERVICES[need]
        ? (["service", SERVICES[need]] as const)
        : (["port", need] as const);
      if (zone === undefined || !undo.flat().includes(`--remove-${kind}=${value}`)) return [];
      return [{ zone, kind, value, need, wasChecked: key.endsWith(FOR_CLIENTS) }];
    });
  });
}

/**
 * The ports that a server needs for clients. Where some are open, somebody has chosen, and a closed
 * one may be a page for administrators. A closed UDP port stays closed, because clients of HTTP/3
 * fall back to TCP.
 */
export function choosePorts(needs: readonly string[], open: readonly string[]): readonly string[] {
  const tcp = needs.filter((need) => need.endsWith("/tcp"));
  if (open.some((need) => tcp.includes(need))) return open;
  const web = tcp.filter((need) => WEB_PORTS.includes(Number.parseInt(need, 10)));
  return [...(web.length > 0 ? web : tcp), ...open];
}

/** The ports that an entry in the zone of a virtual address would open further. */
function findClosed({ firewall, places }: Entrance, needs: readonly string[]): readonly Closed[] {
  const virtual = places.filter(({ name, ip }) => name === ip);
  const closedAt = (config: FirewalldConfig, { nic, ip, clients }: Place): readonly Closed[] => {
    const [zone, filter] = [config.zoneOfNic(nic), filterOf(config, nic)];
    return needs.flatMap((need) => {
      if (zone === undefined || listsPort(config, zone, need)) return [];
      const { surely, rules } = admit([filter], packetFor(need, nic, ip), clients, firewall.banned);
      const isLimited = rules.some(
        ({ action, namesPort }) => namesPort && action.kind === "accept",
      );
      return isSubset(clients, surely)
        ? []
        : [{ need, zone: zone.name, when: config.when, isLimited }];
    });
  };
  return firewall.firewalld.flatMap((config) =>
    (virtual.length > 0 ? virtual : places.slice(0, 1)).flatMap((place) => closedAt(config, place)),
  );
}

/** A port that is open in the zone of another interface is meant for that network alone. */
function listOtherZones({ firewall }: Entrance, closed: readonly Closed[]): readonly string[] {
  return firewall.firewalld.flatMap((config) =>
    config.zones
      .filter(({ words }) => words("interfaces").length > 0)
      .flatMap((zone) =>
        closed
          .filter((one) => one.zone !== zone.name && listsPort(config, zone, one.need))
          .map(({ need }) => `${need} open in zone ${zone.name}`),
      ),
  );
}

function planOpening(closed: readonly Closed[]): readonly InitStep[] {
  const zones = closed.map(({ zone, when, need }) => ({ zone, when, needs: [need] }));
  return planZones(zones, false).map((step) => ({ ...step, key: `${step.key}${FOR_CLIENTS}` }));
}

function warnOfClosed(closed: readonly Pick<Closed, "need">[]): Pick<ClientPlan, "warning"> {
  const warning =
    `Warning: after a failover, this host's firewall would keep clients from ` +
    `${namePorts(closed)}; see the note above`;
  return closed.length === 0 ? {} : { warning };
}

/** `cause` may be "". */
function noteClosed(closed: readonly Closed[], cause: string): readonly Note[] {
  if (closed.length === 0) return [];
  const isLater = closed.every(({ when }) => when.length > 0);
  const state = isLater ? "will close at the next reload of firewalld" : "will not be opened";
  const commands = planOpening(closed).flatMap(({ run }) =>
    run.map(({ words }) => words.join(" ")),
  );
  const text = `${namePorts(closed)} ${state}${cause && `, because ${cause}`}`;
  return [{ text: `${text}. To admit everybody`, command: commands.join(" && ") }];
}
