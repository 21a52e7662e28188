/** A table of nft counters, which exists only while it is needed. */
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { runCommand } from "../../linux/child-process.ts";
import { listNft, loadTable, type Ruleset, removeTable } from "../../linux/nft/index.ts";

const NFT = { run: runCommand, callMaxMs: 2000 };

/** One element of a set. `set`: its name up to the family. `port` null: it counts an address. */
export interface CountedElement {
  readonly set: string;
  readonly ip: string;
  readonly port: number | null;
  readonly packets: number;
}

export class CountingTable {
  readonly #table: string;
  /** This file exists while the table may, for the next agent and the removal of the package. */
  readonly #mark: string;
  /** The rules in the kernel; "": none; null: unknown, an earlier agent may have left some. */
  #rules: Ruleset | "" | null = "";
  #work: Promise<unknown> = Promise.resolve();
  #isWanted = false;

  constructor({ table, mark }: Readonly<Record<"table" | "mark", string>>) {
    this.#table = table;
    this.#mark = mark;
    if (!existsSync(mark)) return;
    this.#rules = null;
    void this.#inTurn(() => this.#load(""));
  }

  /** False: nft is missing or refuses. */
  open(rules: Ruleset): Promise<boolean> {
    this.#isWanted = true;
    return this.#inTurn(() => this.#load(rules));
  }

  /** The listing of the table; "": it has just got these rules; null: there is none. */
  list(rules: Ruleset): Promise<string | null> {
    this.#isWanted = true;
    return this.#inTurn(async () => {
      if (!isDeepStrictEqual(rules, this.#rules)) return (await this.#load(rules)) ? "" : null;
      const listed = await listNft(NFT, `table ${this.#table}`);
      if ("text" in listed) return listed.text;
      this.#rules = null; // A reload of the firewall may have removed it.
      return null;
    });
  }

  remove(): Promise<unknown> {
    if (this.#isWanted) void this.#inTurn(() => this.#load(""));
    this.#isWanted = false;
    return this.#work;
  }

  #inTurn<Result>(act: () => Promise<Result>): Promise<Result> {
    const result = this.#work.then(act);
    this.#work = result;
    return result;
  }

  async #load(rules: Ruleset | ""): Promise<boolean> {
    if (isDeepStrictEqual(rules, this.#rules)) return true;
    // Without the mark a killed agent leaves a table that does no harm, and is replaced when
    // needed.
    if (rules !== "") await writeFile(this.#mark, "").catch(() => {});
    // The self-test reports an nft that refuses such rules.
    const isLoaded =
      (await (rules === "" ? removeTable(NFT, this.#table) : loadTable(NFT, rules))) === null;
    this.#rules = isLoaded ? rules : null;
    // A mark that stays only makes the next agent remove the table again.
    if (this.#rules === "") await rm(this.#mark).catch(() => {});
    return isLoaded;
  }
}

/** Parses the output of `nft list table`. */
export function parseElements(listing: string): readonly CountedElement[] {
  const sets = listing.matchAll(/set ([a-z]+)_ip\w* \{(?:[^{}]*\{)?([^{}]*)\}/g);
  return [...sets].flatMap(([, set = "", body = ""]) =>
    [...body.matchAll(/\s([0-9a-f.:]{2,45})(?: \. (\d+))? counter packets (\d+)/g)].map(
      ([, ip = "", port, packets]) => ({
        set,
        ip,
        port: port === undefined ? null : Number(port),
        packets: Number(packets),
      }),
    ),
  );
}
