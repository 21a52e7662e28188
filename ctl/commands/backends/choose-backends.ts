/** Finds the backends that an operator means, and the groups that an order would empty. */
import { suggestNames } from "../../../agent/core/configuration/index.ts";
import type { ServerBackends } from "../../../agent/core/model/index.ts";
import { type BackendMode, type ListedBackend, visibleLine } from "../../../base/index.ts";
import { refused } from "../../ctl-error.ts";
import { NGINX_ADVICE } from "../../render/render-backends.ts";
import type { ServerGroup } from "./read-backends.ts";

const KIND = { one: "backend", many: "backends", listedBy: "lbctl backend" };
/** Backends that one message names. */
const NAMED_MAX = 5;

/** A backend that gets an order. */
export interface Chosen extends Pick<ListedBackend, "name" | "control"> {
  readonly server: ServerBackends;
}

/**
 * A word is a whole name, the part after its group, an address, or a host. It may fit backends of
 * several groups, if they are all on one host: that is the machine which gets its maintenance.
 */
export function chooseBackends(
  groups: readonly ServerGroup[],
  words: readonly string[],
  mode: BackendMode,
): readonly Chosen[] {
  const all = groups.flatMap(({ name: group, members, server }) =>
    members.map((one) => ({ ...one, group, server })),
  );
  const chosen = words.flatMap((word): readonly Chosen[] => {
    const exact = all.filter(({ name }) => name === word);
    const place = word.toLowerCase().replace(/^\w+:\/\/|\/$/g, "");
    const fitting = all.filter(
      (one) => one.name === `${one.group}/${word}` || [one.host, one.address].includes(place),
    );
    const found = exact.length > 0 ? exact : fitting;
    if (found.length === 0) return chooseRemoved(groups, word, mode);
    if (exact.length === 0 && new Set(found.map(({ host }) => host)).size > 1) {
      const names = found
        .slice(0, NAMED_MAX)
        .map(({ name }) => name)
        .join(", ");
      throw refused(visibleLine(`backend '${word}': fits several hosts, expected one of ${names}`));
    }
    // A backend that the files take out needs no order to stay out.
    const fixed = found.filter((one) => one.control === "files" && one.mode !== mode);
    const inTheWay = fixed.find((one) => mode === "ready" || one.mode !== "maint");
    const free = found.filter(({ control }) => control !== "files");
    if (inTheWay !== undefined) throw refused(explainFixed(inTheWay));
    if (free.length === 0 && found[0] !== undefined) throw refused(explainFixed(found[0]));
    return free;
  });
  return [...new Map(chosen.map((one) => [`${one.server.resource} ${one.name}`, one])).values()];
}

/** The order for a backend outlives its line, and would hold again if the line came back. */
function chooseRemoved(
  groups: readonly ServerGroup[],
  word: string,
  mode: BackendMode,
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

function explainFixed({ name, mode, server }: ListedBackend & Pick<Chosen, "server">): string {
  if (server.server === "nginx")
    return `${name}: nginx takes no orders while it runs. ${NGINX_ADVICE}`;
  if (!server.isRunning) return `${name}: ${server.resource} runs on neither host`;
  const why = mode === "ready" ? "it is in no balancer" : "the files have taken it out";
  return `${name}: ${why}, so only an edit changes it. Then run: lbctl resource deploy`;
}

/** The groups in which these are the last backends that take new clients and are not down. */
export function listEmptied(
  groups: readonly ServerGroup[],
  chosen: readonly Chosen[],
  mode: BackendMode,
): readonly ServerGroup[] {
  if (mode === "ready") return [];
  return groups.filter(({ members, server }) => {
    const modeOf = (one: ListedBackend) =>
      one.control === "files" ? one.mode : (server.orders[one.name] ?? one.mode ?? "ready");
    const isChosen = ({ name }: ListedBackend) =>
      chosen.some((one) => one.name === name && one.server.resource === server.resource);
    // A draining backend still has its sessions, which disabling it would end.
    const isLost = (one: ListedBackend) =>
      isChosen(one) && ![mode, "maint"].includes(modeOf(one) ?? "");
    const serves = (one: ListedBackend) =>
      !isChosen(one) && modeOf(one) === "ready" && one.health !== "down";
    return members.some(isLost) && !members.some(serves);
  });
}
