/** Finds the backends that an operator means, and the groups that an order would empty. */
import { suggestNames } from "../../../agent/core/configuration/index.ts";
import type { ReportedBackend, ServerBackends } from "../../../agent/core/model/index.ts";
import { type BackendMode, visibleLine } from "../../../base/index.ts";
import { failed, refused } from "../../ctl-error.ts";
import type { ServerGroup } from "./read-backends.ts";

const KIND = { one: "backend", many: "backends", listedBy: "lbctl backend" };
/** Backends that one message names. */
const NAMED_MAX = 5;

/** A backend that an operator means. */
export interface Chosen extends Partial<ReportedBackend> {
  readonly name: string;
  readonly server: ServerBackends;
  /** True if it was chosen by its host, all of whose ports then matter. */
  readonly isByHost?: boolean;
}

/**
 * A word is a whole name, the part after its group, an address, or a host. It may fit backends of
 * several groups, if they are all on one host: that is the machine which gets its maintenance.
 * `mode` null: they are only checked.
 */
export function chooseBackends(
  groups: readonly ServerGroup[],
  words: readonly string[],
  mode: BackendMode | null,
): readonly Chosen[] {
  const all = groups.flatMap(({ name: group, members, server }) =>
    members.map((one) => ({ ...one, group, server })),
  );
  const chosen = words.flatMap((word): readonly Chosen[] => {
    const exact = all.filter(({ name }) => name === word);
    const place = word.toLowerCase().replace(/^\w+:\/\/|\/$/g, "");
    const fitting = all.filter(
      (one) =>
        one.name === `${one.group}/${word}` ||
        [one.host, one.address].includes(place) ||
        hasIp(one, place),
    );
    const found = exact.length > 0 ? exact : fitting;
    if (found.length === 0) return chooseRemoved(groups, word, mode);
    const hosts = new Set(found.map((one) => (hasIp(one, place) ? place : one.host)));
    if (exact.length === 0 && hosts.size > 1) {
      const names = found
        .slice(0, NAMED_MAX)
        .map(({ name }) => name)
        .join(", ");
      throw refused(visibleLine(`backend '${word}': fits several hosts, expected one of ${names}`));
    }
    // A target outside of any group is reported as a route to the others.
    const members = found.filter((one) => one.group !== one.address);
    const meant = members.length > 0 ? members : found;
    const inTheWay = mode === null ? undefined : meant.find((one) => !canBecome(one, mode));
    if (inTheWay !== undefined) throw refused(explainFixed(inTheWay));
    return meant.map((one) => ({
      ...one,
      isByHost: exact.length === 0 && (one.host === place || listIps(one).includes(place)),
    }));
  });
  return [...new Map(chosen.map((one) => [`${one.server.resource} ${one.name}`, one])).values()];
}

/** True if `place` is the IP address of this backend, with or without its port. */
function hasIp(one: ReportedBackend, place: string): boolean {
  return listIps(one).some((ip) =>
    [ip, `${ip.includes(":") ? `[${ip}]` : ip}:${one.port}`].includes(place),
  );
}

/** A name with several addresses of one family stands for several hosts, so none of them for it. */
function listIps({ host, ip = host, ips = [ip] }: ReportedBackend): readonly string[] {
  const families = new Set(ips.map((one) => one.includes(":")));
  return families.size === ips.length ? ips : [];
}

/** The order for a backend outlives its line, and would hold again if the line came back. */
function chooseRemoved(
  groups: readonly ServerGroup[],
  word: string,
  mode: BackendMode | null,
): readonly Chosen[] {
  const server = groups.find((one) => Object.hasOwn(one.server.orders, word))?.server;
  if (server !== undefined && mode === "ready") return [{ name: word, control: "orders", server }];
  const group = groups.find(({ name }) => name === word);
  const names = (group ? [group] : groups).flatMap(({ members }) =>
    members.map(({ name }) => name),
  );
  const hint = group
    ? `it is a group, expected one of ${names.slice(0, NAMED_MAX).join(", ")}`
    : suggestNames(word, names, KIND);
  throw refused(visibleLine(`backend '${word}' does not exist; ${hint}`));
}

/** A backend that the files take out needs no order to stay out. nginx's is waited for. */
function canBecome(one: Chosen, mode: BackendMode): boolean {
  if (one.control !== "files" || isMet(one.mode, mode)) return true;
  return one.place !== undefined && mode !== "drain";
}

/** True if a backend in the files needs no edit for this mode. */
export function isMet(found: Chosen["mode"], wanted: BackendMode): boolean {
  return found === wanted || (found === "maint" && wanted === "drain");
}

function explainFixed(one: Chosen): string {
  const { name, mode, server } = one;
  if (one.place !== undefined) return `${name}: nginx cannot drain. ${adviseEdit(one, "maint")}`;
  if (!server.isRunning) return `${name}: ${server.resource} runs on neither host`;
  const why = mode === "ready" ? "it is in no balancer" : "the files have taken it out";
  return `${name}: ${why}, so only an edit changes it. Then run: lbctl resource deploy`;
}

/** The edit that gives a backend of nginx this mode, and the command that deploys it. */
export function adviseEdit({ place = "", server }: Chosen, mode: BackendMode): string {
  const edit = mode === "ready" ? 'Remove "down" from' : 'Add "down" to';
  return server.broughtFiles?.some((file) => place.startsWith(`${file}:`))
    ? `${edit} your checkout's copy of ${place}, and run: lbctl resource deploy --from FOLDER`
    : `${edit} ${place}, and run: lbctl resource deploy`;
}

/** Throws if a setting of the server keeps one of them from being taken out without harm. */
export function refuseObstacles(chosen: readonly Chosen[], mode: BackendMode, isForced: boolean) {
  for (const { name, obstacle, harm, control, mode: now } of chosen) {
    if (mode === "ready" || control === "files") continue;
    const cannot = `nothing was changed: ${name} cannot be taken out`;
    if (obstacle !== undefined) throw failed(visibleLine(`${cannot}: ${obstacle}`));
    if (harm === undefined || mode !== "maint" || now === "maint" || isForced) continue;
    throw failed(visibleLine(`${cannot}: ${harm}; drain it until it is idle, then add --force`));
  }
}

/** The groups that lose a backend, each with those that would still get new clients. */
export function listRemaining(
  groups: readonly ServerGroup[],
  chosen: readonly Chosen[],
  mode: BackendMode,
) {
  if (mode === "ready") return [];
  const keys = new Set(chosen.map(({ name, server }) => `${server.resource} ${name}`));
  return groups.flatMap((group) => {
    const { members, server } = group;
    const modeOf = (one: ReportedBackend) => {
      const ordered = one.control === "files" ? undefined : server.orders[one.name];
      return (ordered === "ready" ? one.mode : ordered) ?? one.mode ?? "ready";
    };
    const isChosen = ({ name, tracks }: ReportedBackend) =>
      [name, tracks].some((one) => keys.has(`${server.resource} ${one}`));
    // A draining backend still has its sessions, which disabling it would end.
    const isLost = (one: ReportedBackend) =>
      isChosen(one) && ![mode, "maint"].includes(modeOf(one));
    const serves = (one: ReportedBackend) =>
      !isChosen(one) && modeOf(one) === "ready" && one.health !== "down" && one.weight !== 0;
    const lost = members.filter(isLost);
    return lost.length === 0 ? [] : [{ group, lost, left: members.filter(serves) }];
  });
}
