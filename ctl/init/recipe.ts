/** What a pair runs, and the line that tells the second host: the token, then the recipe. */

import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import {
  COUNT,
  FLAG,
  hasShape,
  list,
  type NameValues,
  object,
  optional,
  TEXT,
  VALUES,
  type ValueOf,
} from "../../agent/core/model/index.ts";
import { type ClusterTexts, encodeJoinToken, parseJoinToken } from "../../agent/wire/index.ts";
import { parseJson, SERVERS, serverNamed } from "../../base/index.ts";
import { readSettings } from "../../resource-agents/external/unit-server/settings.ts";
import { isInOwnFolder } from "../../resource-agents/external/unit-server/unit-paths.ts";
import { findTree } from "../../site/inventory/index.ts";
import { refused } from "../ctl-error.ts";
import { isOpenToAll, SITE_ACCESS, type SiteAccess } from "../firewall/site-access.ts";

export const SERVER_NAMES = SERVERS.map(({ name }) => name);

/** True for a server that is known only as a systemd unit. */
export function isUnit(name: string): boolean {
  return !SERVER_NAMES.includes(name);
}

/** The full name of a server's agent. */
export function agentOf(name: string): string {
  return isUnit(name) ? `systemd:${name}` : serverNamed(name).agent;
}

/** The units that may start a server. */
export function listStartingUnits(name: string): readonly string[] {
  return isUnit(name) ? [`${name}.service`] : serverNamed(name).startingUnits;
}

export const SERVER = object({
  id: TEXT,
  /** One of `SERVER_NAMES`, or a unit without `.service`. */
  name: TEXT,
  /** The parameters of its resource. */
  parameters: VALUES,
  /** The file that gives httpd its status page; "": none is added. */
  statusFile: TEXT,
  /** Its program and modules, one file for each package; the package is "" where none has it. */
  needs: list(object({ file: TEXT, package: TEXT })),
  /** More paths that a deployment copies: certificates, targets of links, matches of patterns. */
  certificates: list(TEXT),
  /** TCP ports for clients. `oldest-peer.ts` says how the oldest peer treats them. */
  ports: list(COUNT),
  /** True if it listens on a virtual address by number. */
  bindsAddress: FLAG,
});

const ADDRESS = object({ id: TEXT, ip: TEXT, nic: TEXT });

const RECIPE = object({
  /** The node that has printed the line. */
  from: TEXT,
  servers: list(SERVER),
  addresses: list(ADDRESS),
  witnessCa: TEXT,
});

/** What the servers need of a host beside their deployed files. */
export const HOST_NEEDS = object({
  /** Folders for logs and caches and those above them, outermost first. The mode is octal. */
  folders: list(object({ path: TEXT, mode: TEXT, owner: TEXT })),
  /** The addresses of backends that only /etc/hosts may know, by name. */
  names: VALUES,
  /** `user:group` of the files and folders. */
  owners: list(TEXT),
  /** Variables that the configuration uses, each with the file that sets it. */
  variables: VALUES,
  /** The SELinux settings of the site, by their names in `lbctl drift`. Absent: it has none. */
  selinux: optional(VALUES),
  /** The sockets and ports of applications, each with its package or "". Absent: none. */
  applications: optional(VALUES),
  /** What is left out, and what has to be fixed on the first host. */
  notes: list(object({ text: TEXT, command: TEXT })),
});

/** An adopted certbot: lines for the plan, its plugins, and the operator's timers and cron jobs. */
const RENEWAL_NEEDS = object({
  certificates: list(TEXT),
  plugins: list(TEXT),
  ownStarters: list(TEXT),
});

/** A part of its own, because a reader refuses an unknown member in the other parts. */
const LATER_NEEDS = object({ udpPorts: list(COUNT) });

export type RenewalNeeds = ValueOf<typeof RENEWAL_NEEDS>;
export type HostNeeds = ValueOf<typeof HOST_NEEDS>;
export type ServerRecipe = ValueOf<typeof SERVER>;
export type AddressRecipe = ValueOf<typeof ADDRESS>;
export type Recipe = ValueOf<typeof RECIPE> &
  Partial<ValueOf<typeof LATER_NEEDS>> & {
    /** Who reaches the first host. Absent in a secret of the oldest peer. */
    readonly access?: SiteAccess;
  };

const RECIPE_MAX_BYTES = 262_144;
const CHECKSUM_DIGITS = 8;

/** `lbctl cluster join` ignores what follows the token, and a reader any unknown part. */
export function encodeJoinLine(
  texts: ClusterTexts,
  { udpPorts = [], access, ...recipe }: Recipe,
  needs?: HostNeeds,
  renewals?: RenewalNeeds,
): string {
  const all = [recipe, needs, renewals, udpPorts.length > 0 ? { udpPorts } : undefined, access];
  const parts = all.slice(0, all.findLastIndex(Boolean) + 1).flatMap((part) => {
    const body = deflateRawSync(JSON.stringify(part ?? null), { level: 9 }).toString("base64url");
    return [body, checksum(body)];
  });
  return [encodeJoinToken(texts), ...parts].join(":");
}

/** The ports of a recipe, such as `443/udp`. */
export function listNeeds({ servers, udpPorts = [] }: Recipe): readonly string[] {
  const tcp = servers.flatMap(({ ports }) => ports.map((port) => `${port}/tcp`));
  return [...new Set([...tcp, ...udpPorts.map((port) => `${port}/udp`)])];
}

/** The recipe for a join secret. It names only the ports that this host has open to everybody. */
export function withAccess(recipe: Recipe, access: SiteAccess): Recipe {
  const open = access.needs.filter((need) => isOpenToAll(access, need, "later"));
  const servers = recipe.servers.map((one) => ({
    ...one,
    ports: one.ports.filter((port) => open.includes(`${port}/tcp`)),
  }));
  const udp = open.filter((need) => need.endsWith("/udp"));
  return { ...recipe, servers, udpPorts: udp.map((need) => Number.parseInt(need, 10)), access };
}

/** Throws one line for anything else, and never quotes the input, which is secret. */
export function parseJoinLine(line: string): {
  texts: ClusterTexts;
  recipe: Recipe;
  needs?: HostNeeds;
  renewals?: RenewalNeeds;
} {
  const parts = line.trim().split(":");
  const [prefix = "", , , ...rest] = parts;
  const bodies = rest.filter((_part, at) => at % 2 === 0);
  const expected = 'expected the whole line that "lbctl init" prints on the first host';
  if (!prefix.startsWith("lbc")) throw refused(`the input is not a join secret; ${expected}`);
  const texts = parseJoinToken(line);
  if (!("code" in texts) && parts.length === 3) {
    throw refused(`the join secret is cut short, or is one for "lbctl cluster join"; ${expected}`);
  }
  if ("code" in texts || bodies.some((body, at) => rest[2 * at + 1] !== checksum(body))) {
    throw refused(`the join secret is cut short or damaged; ${expected}`);
  }
  const [recipe, needs, renewals, later, access] = bodies.map((body) => parseJson(inflate(body)));
  if (hasShape(RECIPE, recipe))
    return {
      texts,
      recipe: {
        ...recipe,
        ...(hasShape(LATER_NEEDS, later) && later),
        ...(hasShape(SITE_ACCESS, access) && { access }),
      },
      ...(hasShape(HOST_NEEDS, needs) && { needs }),
      ...(hasShape(RENEWAL_NEEDS, renewals) && { renewals }),
    };
  throw refused("the join secret is from another release; install the same one on both hosts");
}

/** The folders that a deployment copies as a whole. A built-in server has one. */
export function foldersOf({ name, parameters }: Pick<ServerRecipe, "name" | "parameters">) {
  const configs = isUnit(name)
    ? readSettings({ parameters }).config.filter(isInOwnFolder)
    : [parameters[serverNamed(name).config[0]] ?? `/etc/${name}`];
  return [...new Set(configs.map(findTree))];
}

/** The folders and files that a join copies for these servers. */
export function listCopied(servers: readonly ServerRecipe[]): readonly string[] {
  const folders = servers.flatMap((one) => [...foldersOf(one), ...listIncluded(one.parameters)]);
  return [...folders, ...servers.flatMap((one) => one.certificates)];
}

/** The words of `deploy_include` that are no patterns, without a final slash. */
export function listIncluded(parameters: NameValues): readonly string[] {
  return (
    parameters["deploy_include"]
      ?.match(/\S+/g)
      ?.filter((word) => !word.includes("*"))
      .map((path) => path.replace(/\/$/, "")) ?? []
  );
}

function inflate(body: string): string {
  try {
    const options = { maxOutputLength: RECIPE_MAX_BYTES };
    return inflateRawSync(Buffer.from(body, "base64url"), options).toString();
  } catch {
    return ""; // Only a handmade line has a correct checksum and a damaged body.
  }
}

function checksum(body: string): string {
  return createHash("sha256").update(body).digest("hex").slice(0, CHECKSUM_DIGITS);
}
