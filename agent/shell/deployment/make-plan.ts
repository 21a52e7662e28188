/** Looks at both hosts, and works out a deployment. It changes nothing but the store. */
import { randomUUID, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { structuredPatch } from "diff";
import { withoutAssignedSecrets } from "../../../base/index.ts";
import {
  byPath,
  type DeployedServer,
  type DeployWish,
  type FileEntry,
  joinRevisions,
  listChanges,
  listEdits,
  listPages,
  listWorse,
  type Revision,
  type ShownPlan,
  withoutEdits,
} from "../../core/deployment/index.ts";
import { ask, fetchRevision, type Host, type Survey, serverOf } from "./deploy-host.ts";
import { checkFiles } from "./put-files.ts";
import { Stopped } from "./stopped.ts";

/** Changes that are named, and those of them whose lines are shown. */
const NAMED_MAX = 200;
const SHOWN_MAX = 40;
const LINES_MAX = 200;
/** Larger files are not looked into. */
const TEXT_BYTES_MAX = 1024 * 1024;

/** A host before the deployment. `fallback`: the files that an undo leaves there. */
export type PlannedHost = Survey & { readonly node: string; readonly fallback: string };

/** All that both hosts need for the steps, also after a restart. */
export interface Plan {
  readonly resource: string;
  readonly wish: DeployWish;
  readonly revision: Revision;
  /** The list that both hosts get; it has `revision` as stopped. */
  readonly revisions: readonly Revision[];
  /** The files of the revision in force; "": there is none. */
  readonly inForce: string;
  readonly gone: readonly string[];
  /** The leader and the follower. */
  readonly hosts: readonly [PlannedHost, PlannedHost];
  readonly first: string;
  readonly needsRestart: boolean;
}

/** The plan, and its form for people; a number: both hosts have that revision already. */
export async function makePlan(host: Host, wish: DeployWish) {
  const { store, node, peer } = host;
  const cluster = await host.link.describe(wish.resource);
  const server = await serverOf(host, wish.resource);
  const { resource } = cluster.order;
  const known = await readRevisions(host, cluster, wish);
  const { current, restored } = known;
  const inForce = store.readFiles(current?.files ?? "");
  const singles = [...inForce, ...store.readFiles(restored?.files ?? "")].filter(isSingleFile);
  const wanted = restored === undefined ? [] : singles.map(({ path }) => path);
  const here = await ask(host, node, { kind: "survey", resource, names: wanted });
  if (restored === undefined && here.problem !== "") throw new Stopped("testFailed", here.problem);
  const ports = here.served.listeners.flatMap(({ port, speaks }) => (speaks === "tcp" ? [] : port));
  const unheard = wish.checks.find(({ port }) => port !== null && !ports.includes(port));
  if (unheard !== undefined && !restored) throw new Stopped("badCheck", String(unheard.port));
  const names = [...here.names, ...singles.map(({ path }) => path)];
  const there = await ask(host, peer, { kind: "survey", resource, names });
  await fetchRevision(host, there.files);
  const files = restored?.files ?? here.files;
  const [own, other, next] = [here.files, there.files, files].map((one) => store.readFiles(one));
  if (!own || !other || !next) throw new Stopped("failed");
  checkFiles(here.scope, next);
  const isMissing = ({ path }: FileEntry) =>
    statSync(path, { throwIfNoEntry: false }) === undefined;
  const gone = restored ? [] : singles.filter(isMissing).map(({ path }) => path);
  const bases = [other, own, ...(current ? [inForce] : [])];
  const base = bases.find((one) => listChanges(one, next, gone).length > 0);
  const isKnown = known.lists.every((list) => list.inForce === current?.number);
  if (base === undefined && isKnown && !wish.isForced) return known.lists[0].inForce;
  const changes = listChanges(base ?? next, next, gone);
  const [old, target] = [byPath(base ?? next), byPath(next)];
  const named = changes.find(({ path }) => server.hostOnly?.test(readText(host, target.get(path))));
  if (named !== undefined) throw new Stopped("namesHost", named.path);
  const first = chooseFirst(host, cluster, [here, there]);
  // Where both hosts were edited the same way, only the revision in force leads back.
  const both = base === inForce ? current?.files : undefined;
  const fallback = both ?? (await chooseFallback(host, { ...known, here, there, first }));
  const hosts = [
    { ...here, node, fallback },
    { ...there, node: peer, fallback: both ?? there.files },
  ] as const;
  const edited = hosts.filter((one) => one.files !== files && base !== inForce);
  const listed = listRevisions(host, { ...known, wish, files, changes, edited });
  const needsRestart = hosts.some((one) =>
    isRestartDue(host, server.startOnly, one.fallback, files),
  );
  const order = first === node ? hosts : hosts.toReversed();
  const replaced = (current ? edited : []).flatMap((one) => {
    const differing = new Set(
      listChanges(store.readFiles(one.files), next).map(({ path }) => path),
    );
    const edits = listEdits(inForce, store.readFiles(one.files));
    return edits.flatMap(({ path }) => (differing.has(path) ? [{ node: one.node, path }] : []));
  });
  const shown: ShownPlan = {
    resource,
    revision: listed.revision.number,
    restores: listed.revision.restores,
    nodes: order.map((one) => one.node),
    changes: changes.slice(0, NAMED_MAX).map(({ path, how }, at) => {
      const lines = at < SHOWN_MAX ? showChange(host, old.get(path), target.get(path)) : [];
      return { path, how, lines };
    }),
    changeCount: changes.length,
    replaced: replaced.slice(0, NAMED_MAX),
    outside: Object.keys(here.outside).filter((one) => here.outside[one] !== there.outside[one]),
    needsRestart,
    isTried: order[0]?.pid !== 0,
  };
  const facts = { resource, wish, inForce: current?.files ?? "", gone, hosts, first, needsRestart };
  return { plan: { ...facts, ...listed } satisfies Plan, shown };
}

/** The lists of both hosts, with the revision in force and the one that a rollback wants. */
async function readRevisions(host: Host, { order, peerIs }: DeployedServer, wish: DeployWish) {
  const { resource } = order;
  if (peerIs !== "member") {
    throw new Stopped(peerIs === "away" ? "peerAway" : "peerOlder", "", { node: host.peer });
  }
  const own = host.store.readList(resource);
  const other = await ask(host, host.peer, { kind: "list", resource });
  const all = joinRevisions([other, own]);
  const current = all.find(({ number }) => number === Math.max(own.inForce, other.inForce));
  // The files of a host that has replaced a dead one must not replace those of the other.
  if (wish.revision === null && own.inForce < other.inForce && !wish.isForced) {
    throw new Stopped("behind", String(other.inForce));
  }
  const restored = all.find(({ number }) => number === (wish.revision || current?.replaces));
  if (wish.revision !== null && restored === undefined) {
    throw new Stopped("noRevision", String(wish.revision || ""));
  }
  const found = { current, restored: wish.revision === null ? undefined : restored };
  for (const one of Object.values(found)) await fetchRevision(host, one?.files ?? "");
  return { ...found, lists: [other, own] as const };
}

type Known = Awaited<ReturnType<typeof readRevisions>>;

/** The host that clients need less: without a running server, or with fewer addresses. */
function chooseFirst(host: Host, { holders }: DeployedServer, [here, there]: readonly Survey[]) {
  const weigh = (node: string, survey?: Survey): number =>
    survey?.pid === 0 ? -1 : holders.filter((one) => one === node).length;
  return weigh(host.node, here) <= weigh(host.peer, there) ? host.node : host.peer;
}

/** The leader's files were edited in place, so its disk no longer has those that served. */
async function chooseFallback(
  host: Host,
  given: Known & { readonly here: Survey; readonly there: Survey; readonly first: string },
): Promise<string> {
  const { store, node, peer } = host;
  const { current, restored, lists, here, there, first } = given;
  if (restored !== undefined) return here.files;
  if (current !== undefined) {
    if (lists[0].inForce !== current.number) return current.files;
    const sides = { revision: store.readFiles(current.files), other: store.readFiles(there.files) };
    return store.write(withoutEdits(store.readFiles(here.files), sides));
  }
  // Before the first revision, the peer's files count only if they serve as well as this host.
  if (there.problem !== "") return here.files;
  if (first === node || there.pid === 0) return there.files;
  const pages = listPages(here.served.listeners, []);
  const askAt = (at: string) => ask(host, at, { kind: "pages", pages, times: 1 });
  const [before, after] = await Promise.all([askAt(node), askAt(peer)]);
  return listWorse({ node, pages, before, after, named: pages }).length > 0
    ? here.files
    : there.files;
}

/** The new revision, after one for the files of each host that no revision has. */
function listRevisions(
  { node, store }: Host,
  given: Known &
    Pick<Revision, "files" | "changes"> &
    Pick<Plan, "wish"> & { edited: PlannedHost[] },
): Pick<Plan, "revision" | "revisions"> {
  const { current, restored, lists, wish, files, changes, edited } = given;
  const all = joinRevisions(lists);
  const common = { id: randomUUID(), atWallMs: Date.now(), replaces: 0, restores: 0 };
  let number = all.at(-1)?.number ?? 0;
  const found = edited.flatMap((one): readonly Revision[] => {
    const edits = listEdits(store.readFiles(current?.files ?? ""), store.readFiles(one.files));
    if (edits.length === 0 || all.some((each) => each.files === one.files)) return [];
    const listed = { changes: current ? edits.slice(0, NAMED_MAX) : [], changeCount: edits.length };
    const made = { state: "found", files: one.files, node: one.node, by: "" } as const;
    return [{ ...common, ...made, ...listed, number: ++number }];
  });
  const before = current ?? [...all, ...found].findLast(({ state }) => state === "found");
  const revision: Revision = {
    ...common,
    ...{ number: number + 1, state: "stopped", files, node, by: wish.by },
    ...{ replaces: before?.number ?? 0, restores: restored?.number ?? 0 },
    ...{ changes: changes.slice(0, NAMED_MAX), changeCount: changes.length },
  };
  return { revision, revisions: joinRevisions(lists, [...found, revision]) };
}

/** True when a setting differs that only a start reads, or a port moves to another address. */
function isRestartDue(host: Host, startOnly: RegExp | undefined, ...sides: string[]): boolean {
  const [from = [], to = []] = sides.map((digest) => host.store.readFiles(digest));
  const changes = listChanges(from, to);
  const [old = [], next = []] = [from, to].map(byPath).map((files) =>
    changes.flatMap(({ path }) => {
      const text = readText(host, files.get(path));
      return [...(text.match(LISTEN) ?? []), ...((startOnly && text.match(startOnly)) ?? [])];
    }),
  );
  const words = (all: readonly string[]) => all.map((one) => one.trim().replace(/\s+/g, " "));
  const [a, b] = [new Set(words(old)), new Set(words(next))];
  const [lost, gained] = [[...a].filter((one) => !b.has(one)), [...b].filter((one) => !a.has(one))];
  const portOf = (line: string) => /^listen .*?(\d+)$/i.exec(line)?.[1];
  const isMoved = lost.some((one) => gained.some((each) => portOf(each) === (portOf(one) ?? "")));
  return isMoved || [...lost, ...gained].some((one) => portOf(one) === undefined);
}

/** A listener of httpd or nginx. Neither can open a port that it holds on another address. */
const LISTEN = /^[ \t]*listen\s+(?:\S+:)?\d+\b/gim;

/** The difference for people. Keys, and files that not all may read, are only named. */
function showChange(host: Host, old?: FileEntry, next?: FileEntry): readonly string[] {
  const access = (one: FileEntry) => `${one.mode.toString(8)} ${one.owner} ${one.label}`.trimEnd();
  if (old?.content === next?.content)
    return old && next ? [`-${access(old)}`, `+${access(next)}`] : [];
  const [before = "", after = ""] = [old, next].map((entry) => {
    const text = readText(host, entry);
    if (entry?.kind !== "file") return entry?.kind === "link" ? `link to ${text}\n` : "";
    if (text.includes("-----BEGIN CERTIFICATE-----")) return showCertificate(text);
    const isSecret = (entry.mode & 0o004) === 0 || /PRIVATE KEY|\0/.test(text);
    return isSecret || /(?:\.key|passwd)$/.test(entry.path) ? null : text;
  });
  if (before === null || after === null) return [];
  const patch = structuredPatch("", "", before, after, "", "", { context: 1, timeout: 200 });
  const lines = (patch?.hunks ?? []).flatMap((hunk) => [`@@ line ${hunk.newStart}`, ...hunk.lines]);
  return lines
    .slice(0, LINES_MAX)
    .map((line) => withoutAssignedSecrets(line.slice(0, 300).replaceAll("\t", "  ")));
}

function showCertificate(text: string): string | null {
  try {
    const { subjectAltName, subject, validTo } = new X509Certificate(text);
    return `certificate for ${subjectAltName ?? subject}, until ${validTo}\n`;
  } catch {
    return null; // The server's own test says what is wrong with it.
  }
}

/** The text of a file, the target of a link; "" for all else. */
function readText({ store }: Host, entry: FileEntry | undefined): string {
  if (entry?.kind !== "file") return entry?.content ?? "";
  const path = store.pathOf(entry.content);
  return statSync(path).size > TEXT_BYTES_MAX ? "" : readFileSync(path, "utf8");
}

function isSingleFile({ isSingle, kind }: FileEntry): boolean {
  return isSingle === true && kind !== "folder";
}
