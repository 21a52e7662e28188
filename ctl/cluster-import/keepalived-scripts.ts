/** Translates what keepalived tracks, and its notify scripts, into resources on both hosts. */
import { findServer, shellWord } from "../../base/index.ts";
import { globalOf, needClone, orderAfter, type Reading, readNumber } from "./keepalived-reading.ts";
import { dropOthers } from "./keepalived-reasons.ts";
import { allOf, entriesOf, type Statement, splitScript, valueIn } from "./parse-keepalived.ts";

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
const OF_PROCESS = ["process", "weight", "quorum", "full_command", "delay", "terminate_delay"];
const CONTAINER = /\b(?:docker|podman|nerdctl|crictl|kubectl|lxc|incus|machinectl)\b/;
const STOPS_KEEPALIVED = /^[^#\n]*(?:\b(?:stop|p?kill(?:all)?)\b.*keepalived|keepalived\s+stop)/m;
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
  const number = (keyword: string) => readNumber(reading, allOf(check, keyword).at(-1));
  if (check.keyword === DEFINED_BY.track_process) {
    const [process = name] = allOf(check, "process").at(-1)?.values ?? [];
    const quoted = process.replace(/[^\w /-]/g, "\\$&");
    const isFull = allOf(check, "full_command").length > 0;
    // The kernel keeps 15 characters of a name.
    const words = isFull ? ["-f", `^${quoted}( |$)`] : ["-x", quoted.slice(0, 15)];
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
  return names.flatMap((name) => findServer(name)?.type ?? []);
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
      lines.drop(subject, "keepalived does not run it: it is not tracked, empty or unsafe", line);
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
