/** Finds a running server that is older than its files, its certificates or its program. */

import { lstat, readFile, stat } from "node:fs/promises";
import { isIP } from "node:net";
import type { Obstacle, Validity } from "../../../base/index.ts";
import { checkDates, readCertificates } from "../../../linux/host-checks/index.ts";
import type { LoadedServer } from "../../../linux/loaded-server.ts";
import type { ServedListener } from "../../../resource-agents/contract.ts";
import type { ComparedFact, ResourceInspection } from "../../core/model/index.ts";
import { renderLocalTime } from "../clock.ts";
import { askListener, PresentedNames } from "./presented-certificates.ts";

/** The kernel counts the age of a process in coarse steps. */
const AGE_ERROR_MS = 50;
/** Most certificates and listeners that are asked in one inspection. */
const ASKED_MAX = 4;
const READ_KINDS: readonly ComparedFact["kind"][] = ["file", "certificate", "key"];
/** A program or library in memory whose file has been replaced. */
const REPLACED = /^\S+ r-xp .* (\/(?!memfd:|dev\/|SYSV)\S+) \(deleted\)$/m;

/** A running server, and what it would read now. */
export interface Running {
  readonly resource: string;
  /** That of its agent. An agent for a unit lists other files than the server's own agent. */
  readonly standard?: string;
  readonly loaded: LoadedServer;
  readonly facts: readonly ComparedFact[];
  /** When the listing of the facts began. */
  readonly listedAtWallMs: number;
  readonly listeners: readonly ServedListener[];
  /** True if somebody has asked for this inspection. */
  readonly isAsked?: boolean;
}

type Found = Pick<ResourceInspection, "findings" | "servedUntil" | "presented">;

/** The digests of what a server has read, by kind and name. */
interface Read {
  readonly standard: string | undefined;
  readonly loaded: LoadedServer;
  readonly values: Map<string, string>;
}

/** Remembers what each server has read, so that a file that was only touched does not count. */
export class UnreadFiles {
  readonly #read = new Map<string, Read>();
  readonly #presented = new PresentedNames();

  async find(running: Running): Promise<Found> {
    const { resource, loaded } = running;
    const unread = await this.#listUnread(running);
    const [, program] = REPLACED.exec(await readMaps(loaded.pid)) ?? [];
    const served = await askServed(running, unread);
    const findings: Obstacle[] = served.flatMap(({ file, ...validity }) =>
      checkDates(file, validity, Date.now()).map((one) => ({
        severity: one.severity,
        code: "serves-old-certificate",
        problem: `still serves the old ${one.problem}`,
        remedy: `lbctl resource reload ${resource}`,
      })),
    );
    if (unread.length > 0) findings.push(await tellUnread(running, unread));
    if (program !== undefined) {
      const problem = `runs the old ${program}, which was replaced since its start`;
      const remedy = `lbctl resource restart ${resource}`;
      findings.push({ severity: "warns", code: "program-replaced", problem, remedy });
    }
    const servedUntil = served.map(({ file, validToMs }) => ({ file, untilMs: validToMs }));
    if (served.length > 0) return { findings, servedUntil };
    // Unread files explain whatever it presents.
    const presented = unread.length === 0 ? await this.#askPresented(running) : {};
    return Object.keys(presented).length === 0 ? { findings } : { findings, presented };
  }

  #askPresented({ resource, loaded: { generation }, facts, listeners, isAsked = false }: Running) {
    return this.#presented.find({ resource, generation, facts, listeners, isAsked });
  }

  async #listUnread(running: Running): Promise<readonly string[]> {
    const { resource, standard, loaded, facts, listedAtWallMs } = running;
    const known = this.#read.get(resource);
    const values = keepValues(known?.standard === standard ? known : undefined, loaded);
    this.#read.set(resource, { standard, loaded, values });
    const unread = new Set<string>();
    // A map or a certificate joins these files when the socket has brought the server up to date.
    for (const name of loaded.readAtOnce)
      for (const kind of READ_KINDS) values.delete(`${kind} ${name}`);
    const gone = new Set<string>(values.keys());
    for (const { kind, name, value } of facts) {
      if (!READ_KINDS.includes(kind) || loaded.readAtOnce.includes(name)) continue;
      const key = `${kind} ${name}`;
      gone.delete(key);
      const readAtMs = loaded.readAtStart.includes(name) ? loaded.startedAtWallMs : loaded.atWallMs;
      const changedAtMs = values.has(key) ? Number.POSITIVE_INFINITY : await changedAt(name);
      if (changedAtMs > readAtMs + AGE_ERROR_MS) {
        if (values.get(key) !== value) unread.add(name);
      } else if (changedAtMs < listedAtWallMs) {
        // After an edit and a reload during the listing, the digest would be of the old content.
        values.set(key, value);
      }
    }
    return [...unread, ...[...gone].map(nameIn)];
  }
}

/** After a reload only the files of the start are still known. */
function keepValues(known: Read | undefined, loaded: LoadedServer): Read["values"] {
  if (known?.loaded.generation === loaded.generation) return known.values;
  const ofStart = known?.loaded.pid === loaded.pid ? loaded.readAtStart : [];
  return new Map([...(known?.values ?? [])].filter(([key]) => ofStart.includes(nameIn(key))));
}

function nameIn(key: string): string {
  return key.slice(key.indexOf(" ") + 1);
}

async function tellUnread(running: Running, unread: readonly string[]): Promise<Obstacle> {
  const ofStart = unread.find((name) => running.loaded.readAtStart.includes(name));
  const [first, count] = [ofStart ?? unread[0] ?? "", unread.length];
  const atMs = await changedAt(first);
  const when = atMs === 0 ? "removed" : `changed ${renderLocalTime(atMs).slice(0, -":ss".length)}`;
  const problem = `has not read ${first}, ${when}${count > 1 ? `, and ${count - 1} more` : ""}`;
  const verb = ofStart === undefined ? "reload" : "restart";
  const remedy = `lbctl resource ${verb} ${running.resource}`;
  return { severity: "warns", code: "files-unread", problem, remedy };
}

/** The last change of a file or of the link to it, which a copy cannot date back; 0: it is gone. */
async function changedAt(path: string): Promise<number> {
  const both = await Promise.all([stat(path), lstat(path)]).catch(() => []);
  return Math.max(0, ...both.map(({ ctimeMs }) => ctimeMs));
}

function readMaps(pid: number): Promise<string> {
  return readFile(`/proc/${pid}/maps`, "utf8").catch(() => ""); // It has ended meanwhile.
}

/** The expiry of what clients get in the place of each certificate that has not been read. */
async function askServed({ facts, listeners: all }: Running, unread: readonly string[]) {
  const files = facts.filter(({ kind, name }) => kind === "certificate" && unread.includes(name));
  if (files.length === 0) return [];
  const listeners = all.filter(({ speaks }) => speaks === "https");
  const asked = files.slice(0, ASKED_MAX).map(async ({ name: file }) => {
    const read = readCertificates(file);
    if (read.kind !== "read") return [];
    const { site, validToMs } = read.facts;
    const ends = listeners.slice(0, ASKED_MAX).map((listener) => shakeHands(listener, site));
    const [first] = (await Promise.all(ends)).flat().sort((a, b) => a.validToMs - b.validToMs);
    return first !== undefined && first.validToMs < validToMs ? [{ file, ...first }] : [];
  });
  return (await Promise.all(asked)).flat();
}

/** The validity of the certificate that this host's listener has for a site, if it has one. */
async function shakeHands(listener: ServedListener, site: string): Promise<Validity[]> {
  const name = isIP(site) === 0 ? site : "";
  const served = await askListener(listener, site);
  const isOther = served === undefined || (name !== "" && served.checkHost(name) === undefined);
  return isOther
    ? []
    : [{ validFromMs: Date.parse(served.validFrom), validToMs: Date.parse(served.validTo) }];
}
