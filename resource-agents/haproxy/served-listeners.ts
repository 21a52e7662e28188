/** The listeners of HAProxy, the paths that they pass on, their backends and limits. */
import { parseMs, type ServedListener, type ServedPage } from "../../base/index.ts";
import { joinListeners, toPages } from "../server-process/served-parts.ts";
import { gatherGroups, type MemberGroup, parseMember } from "../web-checks/index.ts";
import type { ConfigLine } from "./parse-config.ts";

/** The spacing of requests where clients are tracked, and no rate is found. */
const TRACKED_MS = 1000;

type Words = readonly string[];

/** A frontend, backend or listen. */
interface Proxy {
  readonly kind: string;
  readonly name: string;
  readonly isHttp: boolean;
  readonly lines: readonly Words[];
}

/** The places of frontends. Their pages are `/`, and those that `use_backend` names. */
export function findServed(
  lines: readonly ConfigLine[],
  parseBind: (words: Words) => readonly { host: string | null; port: number; isTls: boolean }[],
): readonly ServedListener[] {
  const proxies = listProxies(lines);
  const fronts = proxies.filter(({ kind }) => kind !== "backend");
  const all = fronts.flatMap((front) => {
    const pages = listPages(front, proxies);
    return valuesOf(front, "bind").flatMap((words) =>
      parseBind(words).map(({ host, port, isTls }): ServedListener => {
        const isAsked = front.isHttp && !words.includes("accept-proxy") && !words.includes("proto");
        const isBoth = host === "::" && !words.includes("v6only");
        const speaks = isAsked ? (isTls ? "https" : "http") : "tcp";
        return { host: isBoth ? "*" : (host ?? "0.0.0.0"), port, speaks, pages };
      }),
    );
  });
  return joinListeners(all);
}

/** The servers of each backend and listen. One whose port depends on the client's is left out. */
export function findGroups(lines: readonly ConfigLine[]): readonly MemberGroup[] {
  const members = listProxies(lines).flatMap(({ name: group, isHttp, lines: own }) =>
    own.flatMap((words) => {
      const [first, , second = "", third = ""] = words;
      const place = first === "server" ? second : first === "server-template" ? third : "";
      const member = parseMember(place.replace(/^(?:ipv[46]|tcp[46]?)@/, ""), null);
      if (member === null || words.includes("disabled")) return [];
      return [{ ...member, group, ...(isHttp ? {} : ({ speaks: "tcp" } as const)) }];
    }),
  );
  return gatherGroups(members);
}

/** A section without a mode has that of the defaults that it names, or else of the last ones. */
function listProxies(lines: readonly ConfigLine[]): readonly Proxy[] {
  const modes = new Map<string | undefined, string | undefined>();
  const sections = new Map<ConfigLine["section"], Words[]>();
  for (const { section, words } of lines) {
    if (sections.get(section)?.push(words) === undefined) sections.set(section, [words]);
  }
  return [...sections].flatMap(([{ kind, name }, all]) => {
    const from = all[0]?.[2] === "from" ? all[0][3] : undefined;
    const given = all.findLast(([first]) => first === "mode")?.[1];
    const mode = given ?? (kind === "defaults" && from === undefined ? "tcp" : modes.get(from));
    if (kind === "defaults") modes.set(name, mode).set(undefined, mode);
    const isProxy = ["frontend", "backend", "listen"].includes(kind);
    return isProxy ? [{ kind, name, isHttp: mode === "http", lines: all }] : [];
  });
}

function valuesOf({ lines }: Proxy, keyword: string): readonly Words[] {
  return lines.flatMap(([first, ...rest]) => (first === keyword ? [rest] : []));
}

function listPages(front: Proxy, proxies: readonly Proxy[]): readonly ServedPage[] {
  const toPage = (site: string, path: string, group: string | undefined) => {
    const back = proxies.find(({ kind, name }) => kind !== "frontend" && name === group);
    const spacingMs = findSpacingMs([...front.lines, ...(back?.lines ?? [])], proxies);
    return toPages(site, path, { group: back?.name ?? null, spacingMs });
  };
  const pathsOf = (words: Words): Words =>
    words.includes("path_beg") ? words.filter((word) => word.startsWith("/")) : [];
  const acls = valuesOf(front, "acl");
  const chosen = valuesOf(front, "use_backend").flatMap(([group, word, ...condition]) => {
    const terms = [condition, ...acls.filter(([name = ""]) => condition.includes(name))];
    const site = /\bhdr\(host\) (?:-i )?([\w.-]+)/i.exec(terms.flat().join(" "))?.[1];
    const paths = terms.flatMap(pathsOf);
    if (word !== "if" || condition.some((one) => one.startsWith("!"))) return [];
    const own = paths.length === 0 && site !== undefined ? ["/"] : paths;
    return own.flatMap((path) => toPage(site ?? "", path, group));
  });
  const usual = valuesOf(front, "default_backend").at(-1)?.[0] ?? front.name;
  const others = ["/", ...front.lines.flatMap(pathsOf)]
    .filter((path) => !chosen.some((one) => one.site === "" && one.path === path))
    .flatMap((path) => toPage("", path, path === "/" ? usual : undefined));
  // Without a default backend, `/` of no site is answered with 503 on purpose.
  return others[0]?.group === undefined ? [...chosen, ...others] : [...others, ...chosen];
}

/** The period of the slowest rate in any table, over the lowest limit; null: nobody is tracked. */
function findSpacingMs(lines: readonly Words[], proxies: readonly Proxy[]): number | null {
  const text = lines.map((words) => words.join(" ")).join("\n");
  if (!/\btrack-sc/.test(text)) return null;
  const tables = proxies.flatMap((proxy) => valuesOf(proxy, "stick-table")).join(" ");
  const periods = [...tables.matchAll(/_rate\((\w+)\)/g)].map(
    ([, time = ""]) => parseMs(time) ?? 0,
  );
  const limits = [...text.matchAll(/_rate\S* g[te] ([1-9]\d*)/g)].map(([, count]) => Number(count));
  return Math.ceil(Math.max(0, ...periods) / Math.min(...limits)) || TRACKED_MS;
}
