/** The `source` lines of an HAProxy configuration. */
import { isIP } from "node:net";
import { parseMs, type ServedSource } from "../../base/index.ts";
import { withoutBrackets } from "../../linux/host-checks/index.ts";

type Words = readonly string[];

/** HAProxy's defaults for `inter` and `rise`. */
const CHECK = { interMs: 2000, rise: 2 } as const;

/** The source of each backend and listen that has one. `lines` are in the order of the files. */
export function findSources(
  lines: readonly { words: Words; section: { kind: string; name: string } }[],
): readonly ServedSource[] {
  const defaults = new Map<string | undefined, Words[]>();
  const proxies: { readonly group: string; readonly own: Words[] }[] = [];
  let own: Words[] = [];
  for (const [at, { words, section }] of lines.entries()) {
    if (section !== lines[at - 1]?.section) {
      const from = words.includes("from") ? words.at(-1) : undefined;
      own = section.kind === "defaults" && !from ? [] : [...(defaults.get(from) ?? [])];
      if (section.kind === "defaults") defaults.set(section.name, own).set(undefined, own);
      if (["backend", "listen"].includes(section.kind)) proxies.push({ group: section.name, own });
    }
    if (/^(?:source|server|server-template|default-server)$/.test(words[0] ?? "")) own.push(words);
  }
  return proxies.flatMap(({ group, own: all }) => findSource(group, all) ?? []);
}

/** That of the first server that has one. A server's own options come before those it inherits. */
function findSource(group: string, all: readonly Words[]): ServedSource | null {
  const inherited = all.filter(([first]) => first === "source" || first === "default-server");
  for (const server of all.filter(([first = ""]) => first.startsWith("server"))) {
    const options = [server.slice(2), ...inherited.toReversed()];
    const after = (name: string): Words => {
      const words = options.find((one) => one.includes(name)) ?? [];
      return words.slice(words.indexOf(name) + 1);
    };
    const [given, next, used = ""] = after("source");
    if (given === undefined) continue;
    const isSpoofed = next === "usesrc";
    const address = isSpoofed ? (addressOf(used) ?? "client") : addressOf(given);
    if (address === null) continue;
    const line = isSpoofed ? `source ${given} usesrc ${used}` : `source ${given}`;
    const isChecked =
      options.some((one) => one.includes("check")) &&
      !server.includes("no-check") &&
      !server.includes("track");
    const interMs = parseMs(after("downinter")[0] ?? after("inter")[0] ?? "") ?? CHECK.interMs;
    const riseMs = interMs * (Number(after("rise")[0]) || CHECK.rise);
    // Health checks use the address of `source`, and never that of `usesrc`.
    return { group, address, line, ...(isChecked && !isSpoofed && { riseMs }) };
  }
  return null;
}

/** The IP address of `ADDRESS[:PORT[-PORT]]`; null: it is a wildcard, or something else. */
function addressOf(place: string): string | null {
  const text = place.replace(/^ipv[46]@/, "");
  const ip = [text.replace(/:[\d-]*$/, ""), text].map(withoutBrackets).find((one) => isIP(one));
  return ip === undefined || ip === "0.0.0.0" || ip === "::" ? null : ip;
}
