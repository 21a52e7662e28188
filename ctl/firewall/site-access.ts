/**
 * Who reaches the servers of a host, in a form that another host can compare with its own. Join
 * secrets, backups and the doctor's report carry it.
 */
import { list, object, TEXT, type ValueOf } from "../../agent/core/model/index.ts";
import {
  addressFamily,
  digestText,
  isLinkLocal,
  isSameAddress,
  oneLine,
} from "../../base/index.ts";
import { readInterfaces } from "../../linux/host-checks/index.ts";
import {
  type AddressSet,
  IPV4,
  IPV6,
  intersect,
  isSubset,
  renderAddressSet,
  setOf,
  subtract,
} from "./address-sets.ts";
import type { HostFirewall } from "./host-firewall.ts";
import { admit, packetFor } from "./packet-filter.ts";

/** Unicast addresses that can come from another machine. Rules for the rest stop only forgeries. */
const CLIENTS = subtract(
  setOf(["1.0.0.0-223.255.255.255", "2000::/3", "fc00::/7"]),
  setOf(["127.0.0.0/8", "169.254.0.0/16"]),
);
/** These limits keep a join secret short enough to paste. */
const [RANGES_MAX, RULES_MAX, RULE_MAX_CHARACTERS] = [24, 8, 240];
/** Addresses of the host that no rule names. */
const UNNAMED = { 4: "0.0.0.1", 6: "::2" } as const;
/** Interfaces of this host itself, of its containers and guests, and of our tunnels. */
const INNER_NIC = /^(?:lo$|docker|br-|virbr|veth|cni|podman|lxc|lxd|lb-)/;
const ALL = "all";

/** Each is `all`, ranges with spaces between them, or `#` and the digest of a longer list. */
const CLIENT_BOUNDS = object({ surely: TEXT, possibly: TEXT });

const LIMIT = object({
  /** A port such as `443/tcp`. */
  need: TEXT,
  /** A virtual address, or the host's own: `IPv4`, `IPv6`, and such as `IPv4 on eth1`. */
  place: TEXT,
  now: CLIENT_BOUNDS,
  /** After the next reload of firewalld. */
  later: CLIENT_BOUNDS,
  rules: list(TEXT),
});

export const SITE_ACCESS = object({
  needs: list(TEXT),
  /** The places at which the host has an address. */
  places: list(TEXT),
  /** One for each need and place that is not open to everybody. */
  limits: list(LIMIT),
});

export type SiteAccess = ValueOf<typeof SITE_ACCESS>;
export type Limit = ValueOf<typeof LIMIT>;

/** An address at which clients arrive. */
export interface Place {
  readonly name: string;
  readonly nic: string;
  readonly ip: string;
  /** Everybody who might come there, but for the hosts of the pair. */
  readonly clients: AddressSet;
}

/** A limit that a host lacks. `example` is an address that it admits too; "": none is known. */
export interface Gap {
  readonly limit: Limit;
  readonly example: string;
}

/** The virtual addresses, then the host's own of each family on each interface. */
export function listPlaces(
  addresses: readonly { readonly ip: string; readonly nic: string }[],
  hosts: readonly string[],
  interfaces = readInterfaces(),
): readonly Place[] {
  const isAmong = (ips: readonly string[], ip: string) => ips.some((one) => isSameAddress(one, ip));
  const [linkNic = ""] =
    Object.entries(interfaces).find(([, all]) => all?.some((one) => isAmong(hosts, one.address))) ??
    [];
  const nicOf = (nic = ""): string => (nic === "" || nic === "lo" ? linkNic : nic);
  const ips = addresses.map(({ ip }) => ip);
  const clients = subtract(CLIENTS, setOf([...hosts, ...ips]));
  const placeOf = (name: string, nic: string, ip: string): Place => {
    const family = addressFamily(ip) === 4 ? IPV4 : IPV6;
    return { name, nic, ip, clients: intersect(clients, family) };
  };
  const ownOn = (nic: string, ending: string): readonly Place[] => {
    const own = (interfaces[nic] ?? [])
      .map(({ address }) => address)
      .filter((ip) => !isLinkLocal(ip) && !isAmong(ips, ip))
      .toSorted((a, b) => Number(isAmong(hosts, b)) - Number(isAmong(hosts, a)));
    return ([4, 6] as const).map((family) => {
      const ip = own.find((one) => addressFamily(one) === family) ?? UNNAMED[family];
      return placeOf(`IPv${family}${ending}`, nic, ip);
    });
  };
  const main = nicOf(addresses[0]?.nic);
  const others = Object.keys(interfaces).filter((nic) => nic !== main && !INNER_NIC.test(nic));
  return [
    ...addresses.map((one) => placeOf(one.ip, nicOf(one.nic), one.ip)),
    ...ownOn(main, ""),
    ...others.toSorted().flatMap((nic) => ownOn(nic, ` on ${nic}`).filter(hasAddress)),
  ];
}

/** The same place with an address that no rule names. */
export function toUnnamed(place: Place): Place {
  return { ...place, ip: UNNAMED[addressFamily(place.ip) ?? 4] };
}

export function hasAddress(place: Place): boolean {
  return place.ip !== toUnnamed(place).ip;
}

export function describeAccess(
  firewall: HostFirewall,
  needs: readonly string[],
  places: readonly Place[],
): SiteAccess {
  const limits = places.flatMap(({ name, nic, ip, clients }) => {
    const [now, later] = [firewall.filtersOf(nic, "now"), firewall.filtersOf(nic, "later")];
    return needs.flatMap((need): readonly Limit[] => {
      const judge = (filters: typeof now) => {
        const found = admit(filters, packetFor(need, nic, ip), clients, firewall.banned);
        const [surely, possibly] = [encode(found.surely, clients), encode(found.possibly, clients)];
        return { bounds: { surely, possibly }, texts: found.rules.map(({ text }) => text) };
      };
      const [first, second] = [judge(now), judge(later)];
      if (first.bounds.surely === ALL && second.bounds.surely === ALL) return [];
      const texts = [...first.texts, ...second.texts].filter((text) => text !== "");
      const rules = shorten([...new Set(texts)]);
      return [{ need, place: name, now: first.bounds, later: second.bounds, rules }];
    });
  });
  return { needs, places: places.filter(hasAddress).map(({ name }) => name), limits };
}

/** The limits of `model` that `other` does not keep. */
export function findGaps(model: SiteAccess, other: SiteAccess): readonly Gap[] {
  const open = { surely: ALL, possibly: ALL };
  return model.limits.flatMap((limit) => {
    const { need, place, now } = limit;
    if (!other.places.includes(place) || !other.needs.includes(need)) return [];
    const own = other.limits.find((one) => one.need === need && one.place === place);
    // A port that closes for everybody at the next reload shows only that a rule was never saved.
    const later = limit.later.possibly === "" ? now : limit.later;
    const [example] = (["surely", "possibly"] as const).flatMap((bound) => [
      ...findExcess((own?.now ?? open)[bound], now[bound]),
      ...findExcess((own?.later ?? open)[bound], later[bound]),
    ]);
    return example === undefined ? [] : [{ limit, example }];
  });
}

/**
 * True if everybody reaches the port: now, and with `later` after a reload too. Of the places on
 * further interfaces, only those in `further` count.
 */
export function isOpenToAll(
  { needs, limits }: SiteAccess,
  need: string,
  time: "now" | "later",
  further: readonly string[] = [],
): boolean {
  const counts = ({ place }: Limit): boolean => !place.includes(" on ") || further.includes(place);
  const isOpen = (limit: Limit): boolean => limit.now.surely === ALL && limit[time].surely === ALL;
  return (
    needs.includes(need) && limits.filter((one) => one.need === need && counts(one)).every(isOpen)
  );
}

/** The limits that let some clients in and keep others out, where the host has an address. */
export function listPartialLimits({ limits, places }: SiteAccess): readonly Limit[] {
  return limits.filter(
    ({ place, now, later }) =>
      places.includes(place) &&
      [now, later].some(({ surely, possibly }) => surely !== ALL && possibly !== ""),
  );
}

/** The same for two readings unless somebody's access has changed. */
export function digestAccess({ limits }: SiteAccess): string {
  return digestText(JSON.stringify(limits.map((one) => [one.need, one.place, one.now, one.later])));
}

/** Such as `port 80/tcp`, `ports 80/tcp, 443/tcp`, or `port 80/tcp over IPv6`. */
export function namePorts(limits: readonly (Pick<Limit, "need"> & Partial<Limit>)[]): string {
  const needs = [...new Set(limits.map(({ need }) => need))];
  const places = limits.map(({ place = "" }) => place);
  const isIpv6 = places.every((place) => place.startsWith("IPv6") || addressFamily(place) === 6);
  const [nic, ...more] = new Set(places.map((place) => / on .*/.exec(place)?.[0] ?? ""));
  const where = `${isIpv6 ? " over IPv6" : ""}${more.length === 0 ? (nic ?? "") : ""}`;
  return `port${needs.length > 1 ? "s" : ""} ${needs.join(", ")}${where}`;
}

export function listRules(limits: readonly Limit[]): readonly string[] {
  return [...new Set(limits.flatMap(({ rules }) => rules))];
}

function encode(admitted: AddressSet, clients: AddressSet): string {
  if (isSubset(clients, admitted)) return ALL;
  const text = renderAddressSet(admitted).join(" ");
  return admitted.length > RANGES_MAX ? `#${digestText(text)}` : text;
}

/** Nothing if `admitted` is within `allowed`; else one address beyond it, or "". */
function findExcess(admitted: string, allowed: string): readonly string[] {
  if (admitted === allowed || admitted === "" || allowed === ALL) return [];
  if (admitted === ALL || admitted.startsWith("#") || allowed.startsWith("#")) return [""];
  const excess = subtract(setOf(admitted.split(" ")), setOf(allowed.split(" ")));
  return renderAddressSet(excess.slice(0, 1)).map((range) => range.replace(/-.*/, ""));
}

function shorten(rules: readonly string[]): readonly string[] {
  const shown = rules
    .slice(0, RULES_MAX)
    .map((rule) => oneLine(rule))
    .map((rule) =>
      rule.length > RULE_MAX_CHARACTERS ? `# ${rule.slice(0, RULE_MAX_CHARACTERS)}...` : rule,
    );
  return rules.length > RULES_MAX ? [...shown, "# and more rules"] : shown;
}
