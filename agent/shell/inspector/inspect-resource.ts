import { createHash } from "node:crypto";
import { stat } from "node:fs/promises";
import {
  codeOf,
  compareText,
  isSameAddress,
  messageOf,
  type Obstacle,
  OCF_STATUS,
  secretValues,
  withoutSecrets,
} from "../../../base/index.ts";
import {
  describeCertificate,
  isAddressHere,
  isPlaceholder,
  openReaderDescriber,
  readCertificates,
  showHostPort,
  statOf,
} from "../../../linux/host-checks/index.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ServedParts,
} from "../../../resource-agents/contract.ts";
import {
  type AddressesOf,
  listApplications,
  listBoundBackends,
  locateBackends,
} from "../../../resource-agents/server-process/local-applications.ts";
import { listUnresolved } from "../../../resource-agents/server-process/site-path.ts";
import { withNamedFile } from "../../../site/index.ts";
import {
  type ComparedFact,
  DOCTOR_FILE,
  type NodeQuery,
  parseEventsFile,
  parseQueryFile,
  parseReportPart,
  type QueryResult,
  queryFileOfResult,
  type ResourceInspection,
  type ShownFile,
} from "../../core/model/index.ts";
import type { FileReader } from "../../ports/index.ts";
import { reasonLine } from "../executor/index.ts";
import type { ReadReportPart } from "../report-parts.ts";
import { inspectRuntime } from "./inspect-runtime.ts";
import { findHungShares } from "./probe-shares.ts";
import type { Running, UnreadFiles } from "./unread-files.ts";

/**
 * An agent without a readiness check is asked only once in this many inspections: each call costs a
 * shell.
 */
const VALIDATED_EACH = 10;
/** Limits for what one resource may say; an agent that says more is broken. */
const FINDINGS_MAX = 50;
const LISTED_MAX = 300;
const REMEDY_MAX_CHARACTERS = 200;
/** Exit statuses of a monitor for a resource that runs. */
const RUNNING: ReadonlySet<number> = new Set([
  OCF_STATUS.ok,
  OCF_STATUS.promoted,
  OCF_STATUS.degraded,
  OCF_STATUS.degradedPromoted,
]);

/** The input of one inspection of a resource. */
export interface Look {
  readonly context: ResourceAgentContext;
  /** The result of the last inspection with the same parameters. */
  readonly before: ResourceInspection | undefined;
  readonly digests: FileDigests;
  readonly unread: UnreadFiles;
  /** True when the applications behind a server have to run on both hosts. */
  readonly needsSockets?: boolean;
  /** The names of both nodes, and the addresses that stay with the peer. */
  readonly pair?: { readonly nodes: readonly string[]; readonly peerAddresses: readonly string[] };
  /** Number of inspections before this one. */
  readonly pass: number;
  /** True for the first inspection of an agent, unless somebody has asked for it. */
  readonly isAtStart?: boolean;
  /**
   * True when the cluster has not started it here: if it runs anyway, it is a stray. Asked again
   * after the inspection, because the cluster may have started it meanwhile.
   */
  readonly isStoppedHere: () => boolean;
}

/** Asks an agent whether its resource could be started here, and what it reads here. */
export async function inspectResource(
  agent: ResourceAgent,
  look: Look,
): Promise<ResourceInspection> {
  const problems = [...(await checkShares(agent, look)), ...(await findProblems(agent, look))];
  const listedAtWallMs = Date.now();
  const facts = await listFacts(agent, look);
  const parts = (await agent.describeServed?.(look.context)) ?? null;
  const listed = { facts, listedAtWallMs, listeners: parts?.listeners ?? [] };
  const { findings: old, ...served } = await findOld(agent, look, listed);
  const { findings, ...runtime } = await inspectRuntime(agent, look.context, [...problems, ...old]);
  const isStray = await runsUnasked(agent, look);
  const link = await agent.describeLink?.(look.context);
  const secrets = secretValues(look.context.parameters, agent.metadata.parameters);
  return {
    resource: look.context.resource,
    findings: findings.slice(0, FINDINGS_MAX).map(({ problem, remedy, summary, ...rest }) => ({
      ...rest,
      ...(summary === undefined ? {} : { summary: reasonLine(withoutSecrets(summary, secrets)) }),
      problem: reasonLine(withoutSecrets(problem, secrets)),
      remedy: reasonLine(withoutSecrets(remedy, secrets)).slice(0, REMEDY_MAX_CHARACTERS),
    })),
    facts,
    ...((await agent.describeFiles?.(look.context)) && { hasSite: true }),
    ...(parts && (await describeServer(agent, look, parts))),
    ...served,
    ...runtime,
    ...(isStray ? { isStray } : {}),
    ...(link && { link }),
  };
}

/** What a server's configuration says beyond its files. Empty lists are left out. */
async function describeServer(
  agent: ResourceAgent,
  { context, needsSockets, pair }: Look,
  served: ServedParts,
) {
  const listeners = served.listeners.map(({ host, port }) => ({ host, port }));
  const addressesOf = await locateBackends(served, pair?.nodes ?? []);
  const applications = listApplications(served, addressesOf).map((name) =>
    needsSockets && name.startsWith("/")
      ? { name, hasSocket: statOf(name)?.isSocket() === true }
      : { name },
  );
  const paths = await (await agent.describeFiles?.(context))?.listPaths();
  const unresolved = listUnresolved(paths ?? []);
  return {
    ...(listeners.length > 0 && listeners.length <= LISTED_MAX && { listeners }),
    ...(served.sources?.some(({ address }) => address === "client") && { isTransparent: true }),
    ...(served.udpListeners?.length && { hasUdp: true }),
    ...(applications.length > 0 && { applications: applications.slice(0, LISTED_MAX) }),
    ...describePeerBackends(served, addressesOf, pair?.peerAddresses ?? []),
    ...(unresolved.length > 0 && { unresolved: unresolved.slice(0, LISTED_MAX) }),
  };
}

function describePeerBackends(
  { groups, loopbackGroups = [], applications = [] }: ServedParts,
  addressesOf: AddressesOf,
  peerAddresses: readonly string[],
): Pick<ResourceInspection, "peerBackends"> {
  // Both hosts have the address of a bridge for containers.
  const isOfPeer = (ip: string): boolean =>
    peerAddresses.some((one) => isSameAddress(one, ip)) && !isAddressHere(ip);
  const isOnPeer = (host: string): boolean =>
    addressesOf(host).length > 0 && addressesOf(host).every(isOfPeer);
  const places = listBoundBackends(groups, isOnPeer)
    .slice(0, LISTED_MAX)
    .map(({ host, port }) => showHostPort(host, port));
  if (places.length === 0) return {};
  const areAll =
    loopbackGroups.length + applications.length === 0 &&
    groups.every(({ members }) => members.every(({ host }) => isOnPeer(host)));
  return { peerBackends: { places, areAll } };
}

async function findOld(
  agent: ResourceAgent,
  { context, unread, pass }: Look,
  listed: Pick<Running, "facts" | "listedAtWallMs" | "listeners">,
) {
  const loaded = (await agent.describeLoaded?.(context)) ?? null;
  if (loaded === null) return { findings: [] };
  const source = { resource: context.resource, standard: agent.metadata.standard };
  return unread.find({ ...source, ...listed, loaded, isAsked: pass === 0 });
}

/** Somebody may have started it by hand, or added its address: a failover would collide with it. */
async function runsUnasked(agent: ResourceAgent, look: Look): Promise<boolean> {
  const { context, before, pass, isStoppedHere } = look;
  if (!isStoppedHere()) return false;
  const isCheap = agent.checkReadiness !== undefined;
  if (!isCheap && before !== undefined && pass % VALIDATED_EACH !== 0) {
    return before.isStray === true;
  }
  const { status } = await agent.monitor(context);
  if (!isStoppedHere()) return false;
  if (RUNNING.has(status)) return true;
  // It may be running although its monitor fails: then there is a process to watch.
  return status === OCF_STATUS.error && ((await agent.watches?.(context)) ?? []).length > 0;
}

async function checkShares(agent: ResourceAgent, { context }: Look): Promise<readonly Obstacle[]> {
  return findHungShares((await (await agent.describeFiles?.(context))?.listPaths()) ?? []);
}

async function findProblems(
  agent: ResourceAgent,
  { context, before, pass, isAtStart = false }: Look,
): Promise<readonly Obstacle[]> {
  if (agent.checkReadiness !== undefined)
    return agent.checkReadiness({ ...context, isRoutine: pass > 0 || isAtStart });
  if (before !== undefined && pass % VALIDATED_EACH !== 0) return before.findings;
  const { status, reason } = await agent.validate(context);
  if (status === OCF_STATUS.ok || status === OCF_STATUS.unimplemented) return [];
  const words = reason === "" ? `its own check ended with status ${status}` : reason;
  return [{ severity: "blocks", problem: words, remedy: "" }];
}

async function listFacts(
  agent: ResourceAgent,
  { context, digests }: Look,
): Promise<readonly ComparedFact[]> {
  const items = (await agent.listCompared?.(context)) ?? [];
  const facts: ComparedFact[] = [];
  const describeReaders = items.some(({ kind }) => kind === "key") ? openReaderDescriber() : null;
  for (const item of items) {
    const { kind, name } = item;
    const value = kind === "file" ? await digests.of(name) : item.value;
    const readers = kind === "key" ? describeReaders?.(name) : null;
    const read = kind === "certificate" ? readCertificates(name) : null;
    const about = read?.kind === "read" && { about: describeCertificate(read.facts) };
    const isStock = kind === "certificate" || kind === "key" ? isPlaceholder(name) : null;
    const more = {
      ...(readers && { readers }),
      ...(isStock !== null && { isPlaceholder: isStock }),
    };
    facts.push({ kind, name, value: reasonLine(value), ...more, ...about });
  }
  const key = ({ kind, name }: ComparedFact): string => `${kind} ${name}`;
  return facts.sort((a, b) => compareText(key(a), key(b)));
}

const DIGESTED_MAX_BYTES = 8 * 1024 * 1024;
const REMEMBERED_MAX = 5000;
const DIGEST_CHARACTERS = 32;
const NOT_OPENED = "no plain file, or behind another user's link";

interface Remembered {
  /** Changes whenever the file does. */
  readonly stamp: string;
  readonly digest: string;
}

/** Digests of files; an unchanged file is not read again. */
export class FileDigests {
  readonly #known = new Map<string, Remembered>();

  /** A digest of the file's content, or the reason why there is none, which is compared as well. */
  async of(path: string): Promise<string> {
    try {
      const { mtimeMs, ctimeMs, size, ino } = await stat(path);
      const stamp = `${mtimeMs} ${ctimeMs} ${size} ${ino}`;
      const known = this.#known.get(path);
      if (known?.stamp === stamp) return known.digest;
      const digest = await withNamedFile(path, async ({ size }, read) => {
        if (size > DIGESTED_MAX_BYTES) return `${size} bytes, too large to be read`;
        const hash = createHash("sha256").update(await read());
        return `sha256:${hash.digest("hex").slice(0, DIGEST_CHARACTERS)}`;
      });
      if (digest === null) return `cannot be read: ${NOT_OPENED}`;
      if (this.#known.size >= REMEMBERED_MAX) this.#known.clear();
      this.#known.set(path, { stamp, digest });
      return digest;
    } catch (error) {
      this.#known.delete(path);
      const code = codeOf(error);
      return code === "ENOENT" ? "" : `cannot be read: ${code || messageOf(error)}`;
    }
  }
}

/** Detects changes of files, without ever waiting for a disk. */
export class FileStamps {
  #last = "";
  #isLooking = false;

  /**
   * A stamp that changes soon after one of the files or the list does. Each call starts a check,
   * and returns the result of the previous one.
   */
  of(paths: readonly string[]): string {
    if (!this.#isLooking) {
      this.#isLooking = true;
      void this.#look(paths).finally(() => {
        this.#isLooking = false;
      });
    }
    return this.#last;
  }

  async #look(paths: readonly string[]): Promise<void> {
    const stamps: string[] = [];
    for (const path of paths) {
      const found = await stat(path).catch(() => null); // A missing file may come back.
      stamps.push(found === null ? "none" : `${found.ctimeMs} ${found.ino}`);
    }
    this.#last = stamps.join();
  }
}

const SHOWN_MAX_BYTES = 64 * 1024;
const READABLE_BY_ALL = 0o004;

/**
 * Reads text files for people; only world-readable files are shown. `readReport` reads the parts of
 * reports and what `lbctl doctor` finds, `tellEvents` the events of this node, which are asked for
 * like files.
 */
export function openFileReader(
  onRead: (askId: number, files: readonly ShownFile[]) => void,
  readReport: ReadReportPart,
  tellEvents: (name: string, after: number) => Promise<ShownFile>,
  answerQuery: (query: NodeQuery) => Promise<QueryResult>,
): FileReader {
  const read = async (name: string): Promise<ShownFile> => {
    const query = parseQueryFile(name);
    if (query !== null) return queryFileOfResult(name, await answerQuery(query));
    const part = parseReportPart(name);
    if (part !== null || name === DOCTOR_FILE) return readReport(name, part);
    const after = parseEventsFile(name);
    return after === null ? readShown(name) : tellEvents(name, after);
  };
  return {
    read: (askId, names) => {
      void Promise.all(names.map(read)).then((files) => onRead(askId, files));
    },
  };
}

/** Never rejects. */
async function readShown(name: string): Promise<ShownFile> {
  const without = (problem: string): ShownFile => ({ name, text: "", problem });
  try {
    const shown = await withNamedFile(name, async ({ size, mode }, read) => {
      if ((mode & READABLE_BY_ALL) === 0) {
        return without("it is not world-readable, so it is not shown");
      }
      if (size > SHOWN_MAX_BYTES)
        return without(`${size} bytes, at most ${SHOWN_MAX_BYTES} are shown`);
      const text = String(await read());
      return text.includes("\0") ? without("not a text file") : { name, text, problem: "" };
    });
    return shown ?? without(NOT_OPENED);
  } catch (error) {
    return without(codeOf(error) === "ENOENT" ? "is not there" : String(error));
  }
}
