/**
 * Finds single backends that are down. The service watch asks only whether a group has one that
 * works. A server's own checks count first; the other backends get a connection without a request.
 * Nothing is decided by the result: it is shown.
 */
import {
  groupBy,
  type ListedBackend,
  type ListedGroups,
  type ServedParts,
} from "../../base/index.ts";
import { showBackend } from "../../linux/web-checks/index.ts";
import type { ServerBackends } from "../core/model/index.ts";
import { BackendSample } from "../shell/service-probes/index.ts";

/** A backend that answers is tried this often. One that has failed is tried in every round. */
const GOOD_FOR_MS = 20_000;
/** A person gets a result of at most this age, and no client of the API causes more connections. */
const FRESH_MS = 1000;
/** Connections in one routine round, and for one listing. */
const TRIES_MAX = { routine: 25, list: 200 } as const;
const DOWN = ["refused", "noAnswer", "noRoute", "noName"];

type Groups = ServerBackends["groups"];

interface Tried {
  readonly sample: BackendSample;
  atMs: number;
  /** Connections that have failed in a row; null: none has ended yet. */
  failures: number | null;
}

/** The backends of one server, with its files as it has loaded them. */
export class BackendHealth {
  readonly #served: ServedParts | null;
  readonly #tried: Map<string, Tried>;

  /** `former`: that of the files before a reload, whose results hold for the backends that stay. */
  constructor(served: ServedParts | null, former?: BackendHealth) {
    this.#served = served;
    const names = new Set(this.#listServed().flatMap(({ members }) => members.map(showBackend)));
    this.#tried = new Map(
      [...(former === undefined ? [] : former.#tried)].filter(([name]) => names.has(name)),
    );
  }

  /** The listed groups and the other targets of the configuration, with paths and health. */
  describe(listed: ListedGroups | null, failuresLeast: number): Groups {
    const own = listed?.groups ?? [];
    const names = new Set(own.map(({ name }) => name));
    const others = this.#listServed()
      // The targets of a map of nginx are routes to backends, and no group of their own.
      .filter(({ name }) => !names.has(name) && !name.startsWith("$"))
      .map(({ name, members }) => ({
        name,
        members: members.map(({ host, port }): ListedBackend => {
          const shown = showBackend({ host, port });
          return { name: `${name}/${shown}`, host, port, mode: "ready", control: "files" };
        }),
      }));
    const pages = this.#served?.listeners.flatMap((one) => one.pages) ?? [];
    const pagesOf = groupBy(pages, ({ group = "" }) => group);
    return [...own, ...others].map(({ name, members }) => ({
      name,
      paths: [...new Set(pagesOf.get(name)?.map(({ path }) => path))],
      members: members.map((member) => {
        const one = { ...member, address: member.port === 0 ? member.host : showBackend(member) };
        const failures = this.#tried.get(keyOf(one))?.failures ?? null;
        if (one.health !== undefined || failures === null) return one;
        if (failures === 0) return { ...one, health: "up" };
        return failures < failuresLeast ? one : { ...one, health: "down" };
      }),
    }));
  }

  /** Tries the backends that are due, except those of `skipped` paths and ports. */
  async tryDue(
    listed: ListedGroups | null,
    cause: keyof typeof TRIES_MAX,
    skipped: readonly string[] = [],
  ) {
    const allowed = this.#listAllowed(skipped);
    const isRoutine = cause === "routine";
    const unchecked = new BackendHealth(this.#served)
      .describe(listed, 1)
      .filter(({ name, members }) => allowed.has(name) && (!isRoutine || members.length > 1))
      .flatMap(({ members }) => members)
      .filter(({ health, port }) => health === undefined && port > 0)
      .filter(({ mode }) => !isRoutine || (mode ?? "ready") === "ready");
    const nowMs = performance.now();
    const due = [...new Set(unchecked.map((one) => this.#find(one)))]
      .filter(
        ({ atMs, failures }) => nowMs - atMs > (isRoutine && !failures ? GOOD_FOR_MS : FRESH_MS),
      )
      .sort((a, b) => a.atMs - b.atMs)
      .slice(0, TRIES_MAX[cause]);
    await Promise.all(
      due.map(async (one) => {
        one.atMs = nowMs;
        const { outcome = "" } = (await one.sample.probe()) ?? {};
        if (outcome === "ok" || outcome === "lossy") one.failures = 0;
        else if (DOWN.includes(outcome)) one.failures = (one.failures ?? 0) + 1;
      }),
    );
  }

  /** A database counts a connection without a login, and a backend may admit one address only. */
  #listAllowed(skipped: readonly string[]): ReadonlySet<string> {
    const uses = (this.#served?.listeners ?? []).flatMap(({ port, pages }) =>
      pages.map(({ path, group = "" }) => ({
        group,
        isSkipped: skipped.some((word) => word === String(port) || path.startsWith(word)),
      })),
    );
    const usesOf = groupBy(uses, ({ group }) => group);
    return new Set(
      this.#listServed()
        .filter(({ speaks, source }) => speaks === undefined && source === undefined)
        .map(({ name }) => name)
        .filter((name) => usesOf.get(name)?.some(({ isSkipped }) => !isSkipped) ?? true),
    );
  }

  #listServed() {
    return [...(this.#served?.groups ?? []), ...(this.#served?.loopbackGroups ?? [])];
  }

  #find(backend: ListedBackend): Tried {
    const [name, host, { port }] = [keyOf(backend), backend.ip ?? backend.host, backend];
    const tried = this.#tried.get(name) ?? {
      sample: new BackendSample({ name, members: [{ host, port }] }),
      atMs: -GOOD_FOR_MS,
      failures: null,
    };
    this.#tried.set(name, tried);
    return tried;
  }
}

/** A name that the server has resolved may be unknown here, or stand for several backends. */
function keyOf({ host, ip = host, port }: ListedBackend): string {
  return showBackend({ host: ip, port });
}
