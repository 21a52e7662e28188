/** The last known addresses of the members, so that no query has to wait for a name server. */

import { isIP } from "node:net";
import { join } from "node:path";
import { isSameContent, messageOf, sortedText } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { openJsonFile } from "../../../linux/json-file.ts";
import { openWitnessAddresses } from "../../../migrations/index.ts";
import { replaceFile, WITNESS_ADDRESSES_FILE } from "../cluster-disk.ts";
import type { Endpoint } from "./connection.ts";

const ADDRESSES_OF_NAME_MAX = 8;
/** The resolver spends 5 s on each name server that is down, and there may be three. */
const LOOKUP_MAX_MS = 15_000;
/** The least time from the start of one lookup to that of the next. */
const LOOKUP_GAP_MS = 2000;

/** Resolves to the addresses of a name; rejects with the reason why there are none. */
export type Lookup = (name: string) => Promise<readonly string[]>;

interface Entry {
  readonly host: string;
  readonly name: string;
  addresses: readonly string[];
  lookup: Promise<void> | null;
  lookedUpAt: number;
  /** Null: the last lookup succeeded. */
  failure: { readonly problem: string; readonly sinceAt: number } | null;
}

/** Resolves the names of the members, and remembers their addresses. */
export class AddressBook {
  readonly #entries: readonly Entry[];
  readonly #file: string | null;
  readonly #lookUp: Lookup;
  #stored: Readonly<Record<string, readonly string[]>>;
  #isStoring = false;

  /** With a folder, the addresses outlast a restart. */
  constructor(hosts: readonly string[], folder: string | null, lookUp: Lookup = askResolver) {
    const file = folder === null ? null : join(folder, WITNESS_ADDRESSES_FILE);
    // The file is only a cache: one that cannot be used costs a lookup.
    const opened = file === null ? null : openJsonFile(file, openWitnessAddresses);
    this.#file = opened?.kind === "newer" ? null : file;
    this.#lookUp = lookUp;
    this.#stored = opened?.kind === "opened" ? opened.value : {};
    this.#entries = hosts.map((host) => {
      const name = new URL(host).hostname.replace(/^\[|\]$/g, "");
      const stored = Object.hasOwn(this.#stored, name) ? (this.#stored[name] ?? []) : [];
      const addresses = isIP(name) === 0 ? selectAddresses(stored) : [name];
      const lookedUpAt = Number.NEGATIVE_INFINITY;
      return { host, name, addresses, lookup: null, lookedUpAt, failure: null };
    });
  }

  /** In the order of `cluster.yaml`. */
  listEndpoints(): readonly Endpoint[] {
    return this.#entries.flatMap(({ host, addresses }) =>
      addresses.map((address) => ({ host, address })),
    );
  }

  /** The hosts whose names did not resolve the last time. */
  listFailures() {
    return this.#entries.flatMap(({ host, failure }) => (failure ? [{ host, ...failure }] : []));
  }

  /** Resolves the names again, and waits for `waitMs` at most. Lookups go on afterwards. */
  async refresh(waitMs: number): Promise<void> {
    const now = performance.now();
    const named = this.#entries.filter(({ name }) => isIP(name) === 0);
    for (const entry of named) {
      if (entry.lookup !== null || now - entry.lookedUpAt < LOOKUP_GAP_MS) continue;
      entry.lookedUpAt = now;
      entry.lookup = this.#resolve(entry).finally(() => {
        entry.lookup = null;
        void this.#store(named);
      });
    }
    await new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs);
      void Promise.all(named.map(({ lookup }) => lookup))
        .then(resolve)
        .then(() => clearTimeout(timer));
    });
  }

  async #resolve(entry: Entry): Promise<void> {
    try {
      entry.addresses = selectAddresses(await this.#lookUp(entry.name));
      entry.failure = null;
    } catch (error) {
      const sinceAt = entry.failure?.sinceAt ?? entry.lookedUpAt;
      entry.failure = { problem: messageOf(error), sinceAt };
    }
  }

  async #store(named: readonly Entry[]): Promise<void> {
    const known = Object.fromEntries(named.map(({ name, addresses }) => [name, addresses]));
    if (this.#file === null || this.#isStoring || isSameContent(this.#stored, known)) return;
    this.#isStoring = true;
    try {
      await replaceFile(this.#file, `${JSON.stringify(known)}\n`);
      this.#stored = known;
    } catch {
      // The next lookup tries again, and the finding `state-folder` reports the disk.
    }
    this.#isStoring = false;
  }
}

function selectAddresses(all: readonly string[]): readonly string[] {
  const addresses = new Set(all.filter((one) => isIP(one) !== 0));
  return sortedText([...addresses]).slice(0, ADDRESSES_OF_NAME_MAX);
}

/** Not `dns.lookup`: that cannot be cancelled, and the process cannot exit until it has ended. */
async function askResolver(name: string): Promise<readonly string[]> {
  const result = await runCommand("getent", ["ahosts", "--", name], { timeoutMs: LOOKUP_MAX_MS });
  if (result.kind === "notSpawned") throw new Error(`getent cannot be run: ${result.reason}`);
  if (result.kind === "timedOut") throw new Error("no name server answers");
  if (result.status !== 0) throw new Error("its name does not resolve");
  return result.stdout.split("\n").map((line) => line.split(" ", 1)[0] ?? "");
}
