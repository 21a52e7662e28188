/** The facts about HAProxy's servers that only its files tell. */
import { isIP } from "node:net";
import { join, resolve } from "node:path";
import type { BackendCheck, DirectRoute, ListedBackend } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { findTargets } from "../../linux/web-checks/index.ts";
import { findCheck } from "./configured-checks.ts";
import {
  type ConfigLine,
  type HaproxyConfig,
  listPatternFiles,
  readHaproxyLines,
} from "./read-config.ts";
import type { HaproxyServer } from "./server.ts";
import { hasFlag, listServerLines, optionOf, type ServerLine } from "./server-lines.ts";

/** One server. */
export interface ConfiguredBackend {
  readonly facts: Pick<ListedBackend, "isBackup" | "tracks" | "obstacle" | "harm">;
  /** True for a slot of a template that the name service fills. */
  readonly isSlot: boolean;
  /** The path of its unix socket. */
  readonly socket: string | undefined;
}

type ConfiguredBackends = ReturnType<typeof summarizeBackends>;

const cached = new WeakMap<HaproxyConfig, ConfiguredBackends>();

/** Reads the configuration; again only after a change. */
export async function readConfiguredBackends({ context, settings, config }: HaproxyServer) {
  const found =
    cached.get(config) ??
    summarizeBackends((await readHaproxyLines(context, settings, config.files)).lines);
  cached.set(config, found);
  return found;
}

/** `obstacle` holds for all servers. The maps have them by `BACKEND/SERVER`. */
export function summarizeBackends(lines: readonly ConfigLine[]) {
  const global = (keyword: string) =>
    lines.findLast(({ section, words }) => section.kind === "global" && words[0] === keyword)
      ?.words[1];
  const servers = new Map<string, ConfiguredBackend>();
  const checks = new Map<string, BackendCheck>();
  const withTls = new Set<string>();
  const routes = [...listRoutes(lines)];
  for (const line of listServerLines(lines)) {
    const [described, check] = [describeServer(line, global("chroot") ?? "/"), findCheck(line)];
    for (const name of line.names.map((one) => `${line.group}/${one}`)) {
      servers.set(name, described);
      if (check !== null) checks.set(name, check);
      if (hasFlag(line, "ssl")) withTls.add(name);
    }
    if (line.own.some(([first]) => first === "force-persist")) {
      const text = `force-persist in ${line.group}`;
      routes.push(...findTargets(line.address).map((target) => ({ ...target, text })));
    }
  }
  for (const [name, { facts }] of servers) {
    const check = checks.get(facts.tracks ?? "");
    if (check !== undefined) checks.set(name, check);
  }
  const processes = Number(global("nbproc") ?? 1);
  const obstacle =
    processes > 1
      ? `with "nbproc ${processes}" each process has its own states; use nbthread instead`
      : null;
  return { servers, checks, withTls, routes, obstacle };
}

function describeServer(line: ServerLine, root: string): ConfiguredBackend {
  const { group, address, isTemplate, inherited, own } = line;
  const tracked = optionOf(line, "track");
  const isNamed = findTargets(address).some(({ host }) => isIP(host) === 0);
  const isSlot = isTemplate && isNamed && optionOf(line, "resolvers") !== undefined;
  const persists = [...inherited, ...own].findLast(
    (words) => words.at(-2) === "option" && words.at(-1) === "persist",
  );
  const [obstacle] = [
    isSlot && "its server-template can give the slot to another backend; take it out of the DNS",
    hasFlag(line, "agent-check") &&
      'its agent-check can undo the order; let that agent answer "drain" or "maint"',
    persists?.[0] === "option" &&
      'with "option persist" its sessions keep reaching it; remove that option',
  ].filter((text) => text !== false);
  const path = /^(?:unix@|uxst@)?(\/.*)/.exec(address)?.[1];
  return {
    isSlot,
    socket: path && join(root, path),
    facts: {
      ...(obstacle && { obstacle }),
      ...(hasFlag(line, "backup") && { isBackup: true }),
      ...(tracked && { tracks: tracked.includes("/") ? tracked : `${group}/${tracked}` }),
      ...(optionOf(line, "on-marked-down") === "shutdown-sessions" && {
        harm: '"on-marked-down shutdown-sessions" cuts its open requests',
      }),
    },
  };
}

/** The addresses that `dispatch` and `set-dst` name, also through a map or a variable. */
function listRoutes(lines: readonly ConfigLine[]): readonly DirectRoute[] {
  const setsTarget = ({ words }: ConfigLine) => words.includes("set-dst");
  const usesVariable = lines.some((line) => setsTarget(line) && /\bvar\(/.test(line.words.join()));
  return lines.flatMap((line) => {
    const { words, section, folder } = line;
    const isVariable = usesVariable && words.some((word) => word.startsWith("set-var"));
    if (words[0] !== "dispatch" && !setsTarget(line) && !isVariable) return [];
    const action = words.slice(0, words.includes("if") ? words.indexOf("if") : undefined);
    const values = listPatternFiles(action).flatMap(({ file }) =>
      readText(resolve(folder, file))
        .split("\n")
        .flatMap((entry) => /^\s*[^\s#]\S*\s+(\S+)/.exec(entry)?.[1] ?? []),
    );
    const text = `${words[0] === "dispatch" ? "dispatch" : "set-dst"} in ${section.name}`;
    return [...action.flatMap((word) => word.split(/[(),]/)), ...values]
      .flatMap(findTargets)
      .map((target) => ({ ...target, text }));
  });
}
