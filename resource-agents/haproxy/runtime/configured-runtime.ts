/** What the configuration says about the state that HAProxy can change at run time. */
import { isIP } from "node:net";
import { resolve } from "node:path";
import { readText, withoutBrackets } from "../../../linux/host-checks/index.ts";
import {
  type ConfigLine,
  type HaproxyConfig,
  listPatternFiles,
  readHaproxyLines,
} from "../read-config.ts";
import type { HaproxyServer } from "../server.ts";
import { listServerLines } from "../server-lines.ts";

const WRITING_ACTION = /^(?:set-map|del-map|add-acl|del-acl)\((.+)\)$/;
const WRITING_LUA = /\b(?:set_map|del_map|add_acl|del_acl|get_patref)\b/;

/** The place of a backend server; null for a part that the configuration leaves open. */
export interface ConfiguredServer {
  readonly ip: string | null;
  readonly port: string | null;
}

export interface ConfiguredRuntime {
  /** By `BACKEND/SERVER`. */
  readonly servers: ReadonlyMap<string, ConfiguredServer>;
  /** The maps and ACL files that rules read, by their spelling. */
  readonly lists: ReadonlyMap<string, "map" | "acl">;
  /** Maps and ACLs that rules write, as the rules spell them. */
  readonly written: readonly string[];
  /** The text of the Lua scripts that write maps or ACLs. */
  readonly writingLua: string;
  /** Stick tables that a new worker cannot learn from the old one. */
  readonly tablesWithoutPeers: readonly string[];
  /** Backends that read their weights and addresses from the global state file. */
  readonly restored: ReadonlySet<string>;
}

const cached = new WeakMap<HaproxyConfig, ConfiguredRuntime>();

/** Reads the configuration; again only after a change. */
export async function readConfiguredRuntime(server: HaproxyServer): Promise<ConfiguredRuntime> {
  const { context, settings, config } = server;
  const found =
    cached.get(config) ??
    summarize((await readHaproxyLines(context, settings, config.files)).lines);
  cached.set(config, found);
  return found;
}

function summarize(lines: readonly ConfigLine[]): ConfiguredRuntime {
  const scripts = lines.flatMap(({ words: [first, path = ""], folder }) =>
    first?.startsWith("lua-load") ? readText(resolve(folder, path)) : [],
  );
  return {
    servers: new Map(
      listServerLines(lines).flatMap(({ group, names, address }) =>
        names.map((name) => [`${group}/${name}`, parsePlace(address)] as const),
      ),
    ),
    lists: new Map(
      lines.flatMap(({ words }) => listPatternFiles(words)).map(({ file, kind }) => [file, kind]),
    ),
    written: lines.flatMap(({ words }) => WRITING_ACTION.exec(words[1] ?? "")?.[1] ?? []),
    writingLua: scripts.filter((text) => WRITING_LUA.test(text)).join("\n"),
    tablesWithoutPeers: lines.flatMap(({ words, section }) =>
      words[0] === "stick-table" && !words.includes("peers") ? section.name : [],
    ),
    restored: listRestored(lines),
  };
}

function parsePlace(text: string): ConfiguredServer {
  const [, host = "", port = null] = /^(?:[\w+]+@)?(.*?)(?::(?:(\d+)|[+-]\d+)?)?$/.exec(text) ?? [];
  const ip = withoutBrackets(host);
  return isIP(ip) === 0 ? { ip: null, port: null } : { ip, port };
}

/** A backend inherits the setting from the defaults that it names, or else from the last ones. */
function listRestored(lines: readonly ConfigLine[]): ReadonlySet<string> {
  const defaults = new Map<string | undefined, boolean>();
  const restored = new Set<string>();
  for (const {
    words,
    section: { kind, name },
  } of lines) {
    const isHeading = words[0] === kind;
    if (!isHeading && words[0] !== "load-server-state-from-file") continue;
    const from = words.at(-2) === "from" ? words.at(-1) : undefined;
    const inherits = (kind !== "defaults" || from !== undefined) && defaults.get(from) === true;
    const loads = isHeading ? inherits : words[1] === "global";
    if (kind === "defaults") defaults.set(name, loads).set(undefined, loads);
    if (kind !== "backend" && kind !== "listen") continue;
    if (loads) restored.add(name);
    else restored.delete(name);
  }
  return restored;
}
