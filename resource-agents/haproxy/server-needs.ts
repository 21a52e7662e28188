/** What an HAProxy configuration needs and `haproxy -c` does not check. */
import { resolve } from "node:path";
import { readText } from "../host-checks/index.ts";
import { GAP_MAX_MS, type PlainBackend, type ServerNeeds } from "../server-process/server-files.ts";
import { parseMember } from "../web-checks/index.ts";
import type { ConfigLine, Section } from "./parse-config.ts";
import type { HaproxyConfig } from "./read-config.ts";

/** A backend's name from a map, as in `be_%[path,map_beg(FILE,DEFAULT)]`. */
const FROM_MAP = /^([\w.:-]*)%\[[^\]]*\bmap(?:_[a-z]+)?\(([^,)]+)(?:,([^)]+))?\)\]([\w.:-]*)$/;
const RATE = "(conn|sess|http_req|http_err)_rate";
const UNITS_MS: Readonly<Record<string, number>> = { s: 1000, m: 60e3, h: 3600e3, d: 86_400e3 };

/** The needs of a configuration, from its lines. */
export function findHaproxyNeeds(
  lines: readonly ConfigLine[],
  { files, namedFiles }: Pick<HaproxyConfig, "files" | "namedFiles">,
): ServerNeeds {
  const pages = lines.flatMap(({ words, folder }) => {
    const at = words.findIndex((word) => /^(?:file|lf-file|errorfile)$/.test(word));
    const isAnswer = at > 0 && /^http-(?:request|response|error)$/.test(words[0] ?? "");
    return isAnswer ? [resolve(folder, words[at + 1] ?? "")] : [];
  });
  return {
    undefinedNames: findUndefined(lines),
    // The server reads all of them at its start, and its test misses none.
    files: [...files, ...namedFiles, ...pages].map((path) => ({ path, kind: "config" })),
    plainBackends: listPlainBackends(lines),
    gapMs: findGapMs(lines),
    closedPaths: [],
  };
}

/** The server skips a rule whose computed backend does not exist, without a word. */
function findUndefined(lines: readonly ConfigLine[]): readonly string[] {
  const defined = new Set(lines.filter(isOfBackend).map(({ section }) => section.name));
  const used = lines.flatMap(({ words: [first, target = ""], folder }) => {
    const [, head, file, fallback, tail] = (first === "use_backend" && FROM_MAP.exec(target)) || [];
    if (file === undefined) return [];
    const values = readText(resolve(folder, file)).match(/(?<=^[ \t]*[^#\s]\S*[ \t]+)\S+/gm) ?? [];
    // With a back reference only the request tells the name.
    const fixed = values.filter((one) => !one.includes("\\"));
    return [...fixed, ...(fallback === undefined ? [] : [fallback])].map(
      (one) => head + one + tail,
    );
  });
  return [...new Set(used)].filter((name) => !defined.has(name)).map((name) => `backend ${name}`);
}

/** A section without a mode has that of the defaults that it names, or of the last ones. */
function listPlainBackends(lines: readonly ConfigLine[]): readonly PlainBackend[] {
  const modes = new Map<Section, string>();
  const defaults: Section[] = [];
  for (const { words, section } of lines) {
    if (!modes.has(section)) {
      const from = words.at(-2) === "from" ? words.at(-1) : undefined;
      const parent = defaults.findLast(({ name }) => name === (from ?? name));
      const inherits = parent !== undefined && (from !== undefined || section.kind !== "defaults");
      modes.set(section, (inherits && modes.get(parent)) || "tcp");
      if (section.kind === "defaults") defaults.push(section);
    }
    if (words[0] === "mode") modes.set(section, words[1] ?? "");
  }
  return lines.filter(isOfBackend).flatMap(({ words, section }) => {
    const place = { server: words[2], "server-template": words[3] }[words[0] ?? ""];
    if (typeof place !== "string" || modes.get(section) === "http") return [];
    const member = parseMember(place.replace(/^\w+@/, ""), null);
    return member === null ? [] : [{ ...member, isUdp: /^(?:udp|dgram)/.test(place) }];
  });
}

/** The strictest rate that a rule compares with, in the longest period that a table has for it. */
function findGapMs(lines: readonly ConfigLine[]): number {
  const text = lines.map(({ words }) => words.join(" ")).join("\n");
  const periods = [...text.matchAll(new RegExp(`[ ,]${RATE}\\((\\d+)([a-z]*)\\)`, "g"))];
  const limits = [...text.matchAll(new RegExp(`_${RATE}\\S* (?:-m int )?g[te] (\\d+)`, "g"))];
  const gaps = limits.flatMap(([, counter, most]) =>
    periods
      .filter((period) => period[1] === counter)
      .map(([, , time, unit = ""]) => (Number(time) * (UNITS_MS[unit] ?? 1)) / (Number(most) || 1)),
  );
  return Math.min(GAP_MAX_MS, Math.ceil(Math.max(0, ...gaps)));
}

function isOfBackend({ section }: ConfigLine): boolean {
  return section.kind === "backend" || section.kind === "listen";
}
