/** Translates the addresses, routes, announcements and mail of keepalived. */
import type { Alert, NameValues, Primitive } from "../../agent/core/model/index.ts";
import { addressFamily, findBuiltInServer, shellWord } from "../../base/index.ts";
import {
  dropOthers,
  globalOf,
  makePrimitive,
  needClone,
  orderAfter,
  type Reading,
  readNumber,
} from "./keepalived-reading.ts";
import { badOldConfig, type FileReading, NO_EQUIVALENT } from "./old-cluster.ts";
import { allOf, entriesOf, type Statement, splitScript, valueIn } from "./parse-keepalived.ts";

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

// Translates what keepalived tracks, and its notify scripts, into resources on both hosts.

/** For each list of tracked things, the block that defines one. Interfaces need none. */
const DEFINED_BY = {
  track_script: "vrrp_script",
  track_process: "vrrp_track_process",
  track_interface: "",
} as const;
export const TRACKS = Object.keys(DEFINED_BY);
export const CHECKS = [DEFINED_BY.track_script, DEFINED_BY.track_process];
export const NOTIFIES = ["notify_master", "notify_backup", "notify_fault", "notify_stop", "notify"];
const OF_SCRIPT = ["script", "interval", "timeout", "weight", "rise", "fall", "user", "init_fail"];
const OF_PROCESS = [
  "process",
  "weight",
  "quorum",
  "full_command",
  "param_match",
  "delay",
  "terminate_delay",
];
const CONTAINER = /\b(?:docker|podman|nerdctl|crictl|kubectl|lxc|incus|machinectl)\b/;
const STOPS_KEEPALIVED = /^[^#\n]*(?:\b(?:stop|p?kill(?:all)?)\b.*keepalived|keepalived\s+stop)/m;
const FINDS_KEEPALIVED =
  /(?:pidof|grep| -0|is-active|status)\b[^\n;&|]*\bkeepalived(?:\.service|\.pid)?(?![\w/.-])/;
/** A server's program as a command, without an option that only tests it or sends a signal. */
const RUNS_SERVER = /^(?:\/\S*\/)?(?:(?:nginx|httpd)(?!.* -[tTvVs]\b)|haproxy(?!.* -[cv]))(?: |$)/;
const CONTROLS = /start|stop|kill/;
const OPERATOR = /^(?:\|\|?|&&|;|\d?>.*)$/;
const SECOND_MS = 1000;

/** A check that a service depends on. */
export interface Track {
  /** The id of its resource. */
  readonly id: string;
  /** Priority that a host loses while it fails; 0: the host has a fault. */
  readonly weight: number;
  /** The clone of the server that it looks at; null: there is none. */
  readonly server: string | null;
  readonly line: number;
}

/** The facts of a service that its tracks depend on. */
export interface Tracking {
  /** The interfaces of its addresses. */
  readonly nics: readonly string[];
  /** The parameters of `ocf:lb:track` for `preempt_delay`. */
  readonly delay: Readonly<Record<string, string>>;
  /** False: keepalived ignores the tracks of this block that have a weight. */
  readonly allowsWeights: boolean;
}

interface Check {
  readonly parameters: Readonly<Record<string, string>>;
  readonly intervalMs: number;
}

/** A script as keepalived runs it. */
interface Script {
  /** For /bin/sh. */
  readonly line: string;
  /** Its first word; the others may be secrets. */
  readonly program: string;
  /** "": root. */
  readonly user: string;
}

/** The tracks of an instance or a sync group. */
export function readTracks(reading: Reading, block: Statement, tracking: Tracking): Track[] {
  return Object.entries(DEFINED_BY).flatMap(([list, definer]) =>
    entriesOf(block, list).flatMap((entry) => {
      const check = allOf(reading.own, definer).find(({ values }) => values[0] === entry.keyword);
      if (check !== undefined || definer === "") return readTrack(reading, entry, check, tracking);
      reading.lines.drop(`track ${entry.keyword}`, "is not defined", entry.line);
      return [];
    }),
  );
}

/** `check` is undefined for an interface. */
export function readTrack(
  reading: Reading,
  entry: Statement,
  check: Statement | undefined,
  { nics, delay, allowsWeights }: Tracking,
): Track[] {
  const { lines } = reading;
  const { keyword: name, values, line } = entry;
  const given = values[0] === "weight" ? { ...entry, values: values.slice(1) } : undefined;
  const weighing = given ?? allOf(check, "weight").at(-1);
  const weight = Math.abs(Math.trunc(readNumber(reading, weighing) ?? 0));
  const isReversed = weighing?.values[1] === "reverse";
  if (weight > 0 && !allowsWeights) {
    lines.carry(`track ${name}`, "no effect: keepalived ignores weights in a sync group", line);
    return [];
  }
  if (check === undefined && weight === 0 && !isReversed && nics.includes(name)) {
    lines.carry(`track ${name}`, "the link of an address is always watched", line);
    return [];
  }
  const read = readCheck(reading, name, check);
  if (read === null) return [];
  const { rise, fall } = read.parameters;
  const parameters = {
    ...read.parameters,
    ...(isReversed ? { reverse: "true", rise: fall ?? "1", fall: rise ?? "1" } : {}),
    ...delay,
    ...(weight > 0 ? { advisory: "true" } : {}),
  };
  const key = `track ${name}${isReversed ? " reverse" : ""}`;
  // The first service decides the delay of a check that several share, so that it runs once.
  const id = check === undefined ? `link-${name}` : name;
  const made = needClone(reading, { ...read, key, id, type: "track", parameters });
  const server = check === undefined || isReversed ? null : needServer(reading, check);
  return [{ id: made.id, weight, server, line }];
}

/** Null: keepalived did not run it either. */
function readCheck(reading: Reading, name: string, check: Statement | undefined): Check | null {
  if (check === undefined) return { parameters: { interface: name }, intervalMs: SECOND_MS };
  if (whyLeftOut(reading, check) !== null) return null;
  const number = (keyword: string) => readNumber(reading, allOf(check, keyword).at(-1));
  if (check.keyword === DEFINED_BY.track_process) {
    const [process = name, ...parameters] = allOf(check, "process").at(-1)?.values ?? [];
    const quoted = [process, ...parameters].join(" ").replace(/[^\w /-]/g, "\\$&");
    const isFull = allOf(check, "full_command").length > 0 || parameters.length > 0;
    const match = valueIn(check, "param_match");
    const isExact = match === undefined && parameters.length > 0;
    const end = isExact ? "$" : match === "partial" && parameters.length > 0 ? "" : "( |$)";
    // The kernel keeps 15 characters of a name.
    const words = isFull ? ["-f", `^${quoted}${end}`] : ["-x", quoted.slice(0, 15)];
    const count = `$(pgrep -c ${words.map(shellWord).join(" ")})`;
    const script = `test "${count}" -ge ${Math.trunc(number("quorum") ?? 1)}`;
    const fall = String(1 + Math.ceil(Math.abs(number("terminate_delay") ?? number("delay") ?? 0)));
    return { parameters: { script, fall, timeout: "10s" }, intervalMs: SECOND_MS };
  }
  const script = readScript(reading, allOf(check, "script").at(-1), allOf(check, "user").at(-1));
  if (script === null) return null;
  const intervalMs = Math.round((number("interval") || 1) * SECOND_MS);
  const whole = (keyword: string, unit = ""): string => {
    const value = Math.ceil(number(keyword) ?? 0);
    return value > 0 ? `${value}${unit}` : "";
  };
  const all = {
    script: script.line,
    user: script.user,
    timeout: whole("timeout", "s"),
    rise: whole("rise"),
    fall: whole("fall"),
    init_fail: allOf(check, "init_fail").length > 0 ? "true" : "",
  };
  const parameters = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ""));
  return { parameters, intervalMs };
}

/** Why a check would fail for good, although it never did under keepalived; null: it is fine. */
function whyLeftOut({ host }: Reading, check: Statement): string | null {
  const line = valueIn(check, "script") ?? "";
  const isProcess = /(?:^|\/)keepalived$/.test(valueIn(check, "process") ?? "");
  if (isProcess || (FINDS_KEEPALIVED.test(line) && !/[;&]|\|\|/.test(line))) {
    return "checks keepalived itself, so it would fail on both hosts";
  }
  const [program = ""] = splitScript(line);
  return host.isMissing?.(program)
    ? `keepalived does not run it: ${program} is missing here`
    : null;
}

/** True for a script that starts the server, by its program or by a service manager. */
function startsServer(script: string, type: string): boolean {
  return script
    .replace(/#.*/g, "")
    .split(/[\n;&|{}]|\b(?:then|else|do|sudo|exec)\b/)
    .filter(
      (part) => serversIn(part).includes(type) || (type === "apache" && /apache2?ctl/.test(part)),
    )
    .some(
      (part) =>
        RUNS_SERVER.test(part.trim()) || /^(?!echo|logger).*\s(?:re)?start\b/.test(part.trim()),
    );
}

/**
 * keepalived starts a script without a shell, so each word stays as it is. Null: there is none, or
 * keepalived refuses it. `user` has USER and GROUP as its values.
 */
function readScript(
  reading: Reading,
  statement: Statement | undefined,
  user: Pick<Statement, "values"> | undefined,
): Script | null {
  const text = statement?.values[0] ?? "";
  const words = splitScript(text);
  const [program] = words;
  if (program === undefined) return null;
  const usual = reading.host.hasScriptUser ? ["keepalived_script"] : [];
  const named = [user, globalOf(reading, "script_user")].find((one) => one?.values.length);
  const who = (named?.values ?? usual)
    .slice(0, 2)
    .join(":")
    .replace(/^root(?::root)?$/, "");
  const isStrict = globalOf(reading, "enable_script_security") !== undefined;
  if (isStrict && (named?.values ?? usual).length === 0) return null;
  if (isStrict && who === "" && reading.host.isUnsafe(program)) return null;
  // The one form that it gives to a shell: `</dev/tcp/HOST/PORT`, which only bash knows.
  const shell = program.startsWith("<") ? ["bash", "-c", text] : words;
  return { line: shell.map(shellWord).join(" "), program, user: who };
}

/** The type of the agent for the server that a check names; null: none. */
function serverOf(check: Statement): string | null {
  const commands = [...allOf(check, "script"), ...allOf(check, "process")];
  // The last word says most: the name comes first, and a folder before its file.
  const words = [check, ...commands].flatMap(({ values }) => values);
  return serversIn(words.join(" ")).at(-1) ?? null;
}

function serversIn(text: string): string[] {
  const names = text.toLowerCase().match(/[a-z]+/g) ?? [];
  return names.flatMap((name) => findBuiltInServer(name)?.type ?? []);
}

/** A command line, and the text of its script. */
function textOf({ host }: Reading, line = ""): string {
  return [line, ...splitScript(line).slice(0, 2).map(host.readScript)].join("\n");
}

/** Why the cluster must leave the server alone; null: it can take it over. */
function whyNoClone(reading: Reading, check: Statement, type: string): string | null {
  if (CONTAINER.test(textOf(reading, valueIn(check, "script"))))
    return "the script asks a container";
  // A restart of its unit hands the address over, and the other host would do the same.
  const isControlled = reading.own.children
    .flatMap((block) => NOTIFIES.map((keyword) => textOf(reading, valueIn(block, keyword))))
    .some((text) => CONTROLS.test(text) && serversIn(text).includes(type));
  if (isControlled) return `a notify script starts or stops ${type}`;
  // It would also start a server that the cluster has stopped.
  if (startsServer(textOf(reading, valueIn(check, "script")), type))
    return `the check starts ${type}`;
  if (reading.host.servers.includes(type)) return null;
  return `this host runs no ${type} with its default files`;
}

/** A name is only a hint, and a clone that cannot start would stop the address. */
function needServer(reading: Reading, check: Statement): string | null {
  const type = serverOf(check);
  if (type === null || whyNoClone(reading, check, type) !== null) return null;
  return needClone(reading, { key: `server ${type}`, id: type, type, parameters: {} }).clone;
}

/** Reports each `vrrp_script` and `vrrp_track_process`, once the services are read. */
export function reportChecks(reading: Reading): void {
  const { lines, own, made } = reading;
  for (const check of CHECKS.flatMap((keyword) => allOf(own, keyword))) {
    const { keyword, values, line } = check;
    const subject = `${keyword} ${values[0] ?? ""}`;
    const track = made.get(`track ${values[0]}`) ?? made.get(`track ${values[0]} reverse`);
    if (track === undefined) {
      const why =
        "no instance with an address tracks it, or keepalived refuses it (enable_script_security)";
      lines.drop(subject, whyLeftOut(reading, check) ?? why, line);
      continue;
    }
    const user = track.parameters["user"] ?? "root";
    lines.carry(subject, `${track.id}: runs on both hosts, as ${user}`, line);
    dropOthers(lines, check, keyword === DEFINED_BY.track_script ? OF_SCRIPT : OF_PROCESS);
    const type = serverOf(check);
    const why = type === null ? null : whyNoClone(reading, check, type);
    if (why !== null)
      lines.change(subject, `${why}, so the cluster gets no clone of ${type}`, line);
    else if (made.has(`server ${type}`)) {
      lines.change(subject, `the cluster also runs and watches ${type} on both hosts`, line);
    }
    if (STOPS_KEEPALIVED.test(textOf(reading, valueIn(check, "script")))) {
      lines.change(subject, "stops keepalived, which moves nothing now: let it exit with 1", line);
    } else if (FINDS_KEEPALIVED.test(textOf(reading, valueIn(check, "script")))) {
      lines.change(
        subject,
        "looks for keepalived, and will fail without it: remove that test",
        line,
      );
    }
    if (splitScript(valueIn(check, "script") ?? "").some((word) => OPERATOR.test(word))) {
      lines.change(subject, "|, && and > are plain arguments, as in keepalived 2", line);
    }
  }
}

/** The service that notify scripts are about. */
export interface Notified {
  readonly resource: string;
  readonly ip: string;
  readonly nic: string | undefined;
  /** The ids of the tracks whose failure is a fault. */
  readonly tracks: readonly string[];
}

/** One resource for the notify scripts of an instance or a sync group, and for each user. */
export function readNotifies(reading: Reading, block: Statement, service: Notified): void {
  const { lines } = reading;
  const { resource, ip, nic, tracks } = service;
  const name = block.values[0] ?? "";
  const byUser = new Map<string, Record<string, string>>();
  for (const statement of NOTIFIES.flatMap((keyword) => allOf(block, keyword).slice(0, 1))) {
    const { keyword, values, line } = statement;
    const script = readScript(reading, statement, { values: values.slice(1) });
    if (script === null) {
      lines.drop(`${name} ${keyword}`, "keepalived does not run it: it is empty or unsafe", line);
      continue;
    }
    const { user, program } = script;
    byUser.set(user, { ...byUser.get(user), [keyword.slice(7) || "any"]: script.line });
    const how = `runs as ${user || "root"}, within a second of the change`;
    lines.carry(`${name} ${keyword} ${program}`, how, line);
  }
  const isGroup = block.keyword === "vrrp_sync_group";
  const kind = isGroup ? "GROUP" : "INSTANCE";
  const priority = isGroup ? "0" : (valueIn(block, "priority") ?? "100");
  for (const [user, scripts] of byUser) {
    const parameters = {
      ip,
      ...scripts,
      ...("any" in scripts ? { subject: `${kind} ${shellWord(name)}`, priority } : {}),
      ...(tracks.length === 0 ? {} : { tracks: tracks.join(" ") }),
      ...(nic === undefined ? {} : { nic }),
      ...(user === "" ? {} : { user }),
    };
    const [key, id] = [`notify ${kind} ${ip} ${user}`.trim(), `notify-${name}`];
    const wanted = { key, id, type: "notify", parameters, intervalMs: SECOND_MS };
    const { clone } = needClone(reading, wanted);
    reading.constraints.push(orderAfter(reading, { resource, clone }, "Optional"));
  }
}
