/**
 * Judges what strangers get. It knows the root and the `location` lines that the histories write,
 * and nothing of how the product reads a configuration or tells the age of a file.
 */
import { dirname, resolve } from "node:path";
import { isWithin } from "../../../base/index.ts";
import type { Snapshot, Written } from "./host-disk.ts";
import type { Snapshots, Violation } from "./judge-files.ts";
import { RULES_FILE, type Site } from "./random-site.ts";
import { HOSTS, type Host } from "./random-steps.ts";

/** A file below the root, by its path and text. */
interface Served {
  readonly key: string;
  readonly path: string;
  /** The first name of its URL. */
  readonly folder: string;
  readonly isClosed: boolean;
}

export class StrangerJudge {
  readonly #site: Site;
  /** The versions that were behind a rule, that were public, and that were so on both hosts. */
  readonly #closed = new Map<string, string>();
  readonly #public = new Set<string>();
  readonly #settled = new Set<string>();
  /** The folders whose rule the operator's last edit has removed. */
  readonly #opened = new Set<string>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** For an edit of the rules, on a host or in the checkout. */
  noteEdit(before: string, after: string): void {
    const [old, next] = [listRules(before), listRules(after)];
    for (const folder of old) if (!next.includes(folder)) this.#opened.add(folder);
    for (const folder of next) if (!old.includes(folder)) this.#opened.delete(folder);
  }

  /** Notes what strangers get now. Call it after each write. */
  look(now: Snapshots): void {
    for (const { key, folder, isClosed } of HOSTS.flatMap((host) => this.#list(now[host]))) {
      if (isClosed) this.#closed.set(key, folder);
      else this.#public.add(key);
    }
  }

  /** A file that is written during a command may be public until its host gets the new rule. */
  noteMeanwhile({ path, files = {} }: Written): void {
    for (const one of this.#list(files))
      if (one.path === path && !one.isClosed) this.#public.add(one.key);
  }

  /** `editor`: the host of a deployment, whose server has not run the rules on its disk yet. */
  judge(after: Snapshots, output: string, editor: Host | null): readonly Violation[] {
    const served = HOSTS.map((host) => this.#list(after[host]));
    const violations = HOSTS.flatMap((host, at) =>
      (served[at] ?? []).flatMap(({ key, path, isClosed }): Violation | [] => {
        const folder = this.#closed.get(key);
        const isNamed = output.includes(` public on ${host},`) && output.includes(`"${path}"`);
        if (isNamed && this.#settled.has(key))
          return { property: "public", text: `${host}: ${path}` };
        if (isClosed || folder === undefined || this.#public.has(key)) return [];
        const isOwnEdit = editor !== null && (this.#opened.has(folder) || host === editor);
        return isOwnEdit ? [] : { property: "closed", text: `${host}: strangers get ${path}` };
      }),
    );
    const [ours, theirs] = served.map((all) => all.flatMap((one) => (one.isClosed ? [] : one.key)));
    for (const key of ours ?? []) if (theirs?.includes(key)) this.#settled.add(key);
    this.look(after);
    return violations;
  }

  /** A host that is installed again, or restored, has no record of what was public. */
  forgetSettled(): void {
    this.#settled.clear();
  }

  #list(files: Snapshot): readonly Served[] {
    const main = files[this.#site.configs[0]]?.text ?? "";
    const named = /^root (.*);$/m.exec(main)?.[1];
    if (named === undefined) return [];
    const rules = listRules(main.includes(RULES_FILE) ? (files[RULES_FILE]?.text ?? "") : "");
    const follow = (path: string): string =>
      files[path]?.kind === "link" ? resolve(dirname(path), files[path].text) : path;
    const root = follow(named);
    const tops = Object.keys(files).filter((path) => dirname(path) === root);
    return tops.flatMap((top) => {
      const [folder, place] = [top.slice(root.length + 1), follow(top)];
      return Object.entries(files).flatMap(([path, { kind, text }]) => {
        if (kind !== "file" || !isWithin(path, place)) return [];
        return { key: `${path}\0${text}`, path, folder, isClosed: rules.includes(folder) };
      });
    });
  }
}

function listRules(text: string): readonly string[] {
  return text.match(/(?<=^location \/)\w+/gm) ?? [];
}
