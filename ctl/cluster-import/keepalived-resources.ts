/** Translates the addresses, routes, announcements and mail of keepalived. */
import type { Alert, NameValues, Primitive } from "../../agent/core/model/index.ts";
import { addressFamily } from "../../base/index.ts";
import { globalOf, makePrimitive, type Reading, readNumber } from "./keepalived-reading.ts";
import { badOldConfig, type FileReading, NO_EQUIVALENT } from "./old-cluster.ts";
import { allOf, entriesOf, type Statement, valueIn } from "./parse-keepalived.ts";

/** Options of an address, and the parameters of IPaddr2 for them. */
const PARAMETERS: ReadonlyMap<string, string> = new Map([
  ["dev", "nic"],
  ["brd", "broadcast"],
  ["broadcast", "broadcast"],
  ["label", "iflabel"],
]);
/** Settings of an instance; `global_defs` has each with `vrrp_` before it. */
export const GARPS = ["repeat", "delay", "refresh", "refresh_repeat"].map(
  (name) => `garp_master_${name}`,
);
export const MAIL = ["notification_email", "notification_email_from", "smtp_server"];
export const MAIL_SWITCHES = ["smtp_alert", "smtp_alert_vrrp"];
const ANNOUNCEMENTS_MAX = 100;
const ANNOUNCE_MS = 200;
const MONITOR_MS = 10_000;
const ROUTE_MONITOR_MS = 2000;
const ROUTE_TYPE = /^(?:unicast|local|blackhole|unreachable|prohibit|throw)$/;
/** Options of a route that are followed by an address, which is then not the destination. */
const BEFORE_ADDRESS = /^(?:src|via|or|from|as|inet6?)$/;

/** Parameters of IPaddr2 that announce an address as often and as long as keepalived did. */
export function readAnnouncements(reading: Reading, instance: Statement) {
  const found = [...GARPS, "garp_interval"].map(
    (keyword) => allOf(instance, keyword).at(-1) ?? globalOf(reading, `vrrp_${keyword}`),
  );
  const [repeat, delay = 0, refresh = 0, refreshRepeat = 1, gap = 0] = found.map((statement) =>
    readNumber(reading, statement),
  );
  const bounded = (count: number) => Math.min(Math.max(Math.ceil(count), 1), ANNOUNCEMENTS_MAX);
  // keepalived sends a second burst after the delay; here one series lasts until then.
  const spanMs = delay * 1000;
  const gapMs = Math.ceil(Math.max(gap * 1000, ANNOUNCE_MS, spanMs / (ANNOUNCEMENTS_MAX - 1)));
  const count = bounded(Math.max(repeat ?? 5, 1 + spanMs / gapMs));
  const parameters = {
    ...(count === 5 ? {} : { arp_count: String(count) }),
    ...(gapMs === ANNOUNCE_MS ? {} : { arp_interval: String(Math.min(gapMs, 60_000)) }),
    ...(refresh > 0 ? { arp_count_refresh: String(bounded(refreshRepeat)) } : {}),
  };
  const intervalMs = Math.min(Math.ceil(refresh > 0 ? refresh : MONITOR_MS) * 1000, MONITOR_MS);
  const given = found.filter((statement) => statement !== undefined);
  const again = refresh > 0 ? `, and again every ${intervalMs / 1000} s` : "";
  if (given.length > 0) {
    const subject = [instance.values[0], ...given.map(({ keyword }) => keyword)].join(" ");
    const text = `${count} announcements ${gapMs} ms apart${again}`;
    reading.lines.change(subject, text, given[0]?.line ?? null);
  }
  return { parameters, intervalMs };
}

/** A resource for each of the instance's `virtual_routes`. */
export function readRoutes(reading: Reading, instance: Statement): Primitive[] {
  return entriesOf(instance, "virtual_routes").flatMap((entry) => {
    const given = [entry.keyword, ...entry.values];
    const words = translateRoute(given);
    const subject = `route ${given.join(" ")}`;
    const target = words?.find((word) => !ROUTE_TYPE.test(word)) ?? "";
    if (
      words === null ||
      !words.some((word) => /^(?:via|dev)$/.test(word) || ROUTE_TYPE.test(word))
    ) {
      reading.lines.drop(subject, "needs a destination, and via or dev", entry.line);
      return [];
    }
    const id = reading.takeId("route", target.replace("/", "-"));
    const route = words.join(" ");
    reading.lines.carry(subject, `${id}: follows the address`, entry.line);
    const wanted = { key: id, id, type: "route", parameters: { route } };
    return [makePrimitive(reading, { ...wanted, intervalMs: ROUTE_MONITOR_MS })];
  });
}

/** The words of `ip route` for those of keepalived, the destination first; null: it has none. */
function translateRoute(given: readonly string[]): string[] | null {
  const words = given
    .filter((word, at) => ![word, given[at - 1]].some((one) => /^proto(?:col)?$/.test(one ?? "")))
    .filter((word) => word !== "to" && word !== "no_track")
    .map((word) => (word === "gw" ? "via" : word));
  const at = words.findIndex(
    (word, index) =>
      (/^default6?$/.test(word) || addressFamily(word.replace(/\/\d+$/, "")) !== null) &&
      !BEFORE_ADDRESS.test(words[index - 1] ?? ""),
  );
  if (at < 0) return null;
  const target = words[at] === "default6" ? "::/0" : (words[at] ?? "");
  const rest = words.toSpliced(at, 1).filter((word) => !ROUTE_TYPE.test(word));
  const head = [...words.filter((word) => ROUTE_TYPE.test(word)), target];
  if (!rest.includes("or")) return [...head, ...rest];
  // `via A or B` is the old form of two next hops, which must come last.
  const valuesOf = (name: RegExp) => rest.filter((_, index) => name.test(rest[index - 1] ?? ""));
  const isOfHop = (word = "") => /^(?:via|or|dev)$/.test(word);
  const dev = valuesOf(/^dev$/).flatMap((name) => ["dev", name]);
  const hops = valuesOf(/^(?:via|or)$/).flatMap((hop) => ["nexthop", "via", hop, ...dev]);
  const others = rest.filter((word, index) => !isOfHop(word) && !isOfHop(rest[index - 1]));
  return [...head, ...others, ...hops];
}

/** The alert that replaces keepalived's mail, if it sent any. */
export function readMail(reading: Reading): Alert[] {
  const { lines, own, takeId } = reading;
  const [list, from, server] = MAIL.map((keyword) => globalOf(reading, keyword));
  const switches = own.children.flatMap((block) =>
    MAIL_SWITCHES.flatMap((one) => allOf(block, one)),
  );
  const line = (list ?? server ?? from ?? switches[0])?.line;
  if (line === undefined) return [];
  const isOn = switches.some(({ values }) => !/^(?:off|false|no)$/i.test(values[0] ?? ""));
  const all = (list?.children ?? []).flatMap(({ keyword, values }) => [keyword, ...values]);
  const [host, port = "25"] = server?.values ?? [];
  if (!isOn || host === undefined || all.length === 0) {
    const needed = "smtp_alert, smtp_server and notification_email";
    lines.carry("mail", `none: keepalived sends it only with ${needed}`, line);
    return [];
  }
  const addressOf = (text: string): string[] => {
    const address = /[^\s<>]+@[^\s<>]+/.exec(text)?.[0];
    if (address === undefined) lines.drop(`mail address ${text}`, "has no @DOMAIN", line);
    return address === undefined ? [] : [address];
  };
  const values = [...new Set(all.flatMap(addressOf))];
  if (values.length === 0) return [];
  const id = takeId("mail");
  const [sender] = from?.values.slice(0, 1).flatMap(addressOf) ?? [];
  const place = `${host.includes(":") ? `[${host}]` : host}:${port}`;
  const options = { server: place, ...(sender === undefined ? {} : { from: sender }) };
  const recipients = values.map((value) => ({
    id: takeId(id, "to"),
    value,
    options: {},
    meta: {},
  }));
  lines.change(
    "mail",
    `the alert ${id} reports outages and failures to ${values.join(", ")}`,
    line,
  );
  return [{ id, path: "mail", options, meta: {}, recipients }];
}

/** The parameters of IPaddr2 for one entry of `virtual_ipaddress`. */
export function readAddress(
  { lines, problems }: FileReading,
  instance: Statement,
  { keyword, values, line, place }: Statement,
): NameValues {
  const [ip = "", given] = keyword.split("/");
  const bits = ip.includes(":") ? 128 : 32;
  // Without a length keepalived makes a host address; IPaddr2 would take that of the subnet.
  const length = given ?? String(bits);
  if (addressFamily(ip) === null || !/^\d+$/.test(length) || Number(length) > bits) {
    problems.push(badOldConfig(place, keyword, "must be ADDRESS or ADDRESS/LENGTH"));
  }
  const nic = valueIn(instance, "interface");
  const parameters = new Map([
    ["ip", ip],
    ["cidr_netmask", length],
  ]);
  if (nic !== undefined) parameters.set("nic", nic);
  const others: string[] = [];
  for (let at = 0; at < values.length; at++) {
    const word = values[at] ?? "";
    const name = PARAMETERS.get(word);
    if (word === "noprefixroute") parameters.set(word, "true");
    else if (name === undefined) others.push(word);
    // IPaddr2 puts the interface before a label.
    else parameters.set(name, (values[++at] ?? "").replace(name === "iflabel" ? /^.*:/ : /^/, ""));
  }
  if (addressFamily(values[0] ?? "") !== null) {
    problems.push(badOldConfig(place, values[0] ?? "", "each address needs a line of its own"));
  }
  if (others.length > 0) lines.drop(`${keyword} ${others.join(" ")}`, NO_EQUIVALENT, line);
  return Object.fromEntries(parameters);
}
