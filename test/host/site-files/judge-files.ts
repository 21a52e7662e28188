/**
 * Judges one command by the files of both hosts before and after it. It knows what configuration
 * is, and which version of a file was written over which. It knows none of the product's kinds of
 * files.
 */
import type { Entry, Snapshot, Written } from "./host-disk.ts";
import { isConfiguration, type Site } from "./random-site.ts";
import { HOSTS, type Host } from "./random-steps.ts";

export const PROPERTIES = {
  lost: "the newest version of a file outside the configuration stays in place on a host",
  older: "no host gets an older version of such a file",
  merged: "where both hosts have written to such a file, neither loses its own version",
  rollback: "a plain rollback changes nothing outside the configuration but release links",
  restore: "outside the configuration, a restore only adds what is missing",
  "with-content": "a bare --with-content removes nothing, and replaces nothing written since",
  "way-back": "the printed command brings back what a bare --with-content has replaced",
  arrives: "a deployment brings the configuration, the pages and the release to the other host",
  "goes-back": "a rollback or a restore brings the former configuration back",
  closed:
    "a stranger never gets a file that was closed ever since it was written, unless the " +
    "operator's own edit has opened it",
  public: "no command is refused for a file that strangers have got from both hosts",
  undone: "no command puts an older version in place of one written on a host, unless asked to",
  pairing: "no rollback brings what a host had before it got the site",
  unasked: "after a deployment that changed nothing, a rollback without a number undoes no other",
  ends: "each command ends, and one that nothing disturbs succeeds",
} as const;

export interface Violation {
  readonly property: keyof typeof PROPERTIES;
  readonly text: string;
}

export type Snapshots = Readonly<Record<Host, Snapshot>>;

export interface Effect {
  readonly before: Snapshots;
  readonly after: Snapshots;
  /** The writes of the application during the command. */
  readonly written: readonly Written[];
}

/** An entry outside the configuration that is not as the application has left it. */
export interface Change {
  readonly host: Host;
  readonly path: string;
  readonly from: Entry | undefined;
  readonly to: Entry | undefined;
}

export class FileJudge {
  readonly #site: Site;
  /** For each version, the one that it was written over. */
  readonly #parents = new Map<string, string>();
  /** Versions that the operator has removed, or has asked a rollback to take back. */
  readonly #removed = new Set<string>();
  readonly #takenBack = new Set<string>();

  constructor(site: Site) {
    this.#site = site;
  }

  note({ path, before, after }: Written): void {
    if (before === null) return;
    if (after !== null) this.#parents.set(keyOf(path, after), keyOf(path, before));
    else for (const key of this.#lineOf(keyOf(path, before))) this.#removed.add(key);
  }

  setTakenBack(changes: readonly Change[], isTakenBack: boolean): void {
    for (const { path, from, to } of changes) {
      const staying = to === undefined ? [] : this.#lineOf(keyOf(path, to.text));
      const line = from === undefined ? [] : this.#lineOf(keyOf(path, from.text));
      for (const key of line.filter((one) => !staying.includes(one)))
        this.#takenBack[isTakenBack ? "add" : "delete"](key);
    }
  }

  /** The folders that the application has made for its files are no changes. */
  listChanges({ before, after, written }: Effect): readonly Change[] {
    return HOSTS.flatMap((host) => {
      const own = written.filter(({ write }) => write.host === host);
      const paths = Object.keys({ ...before[host], ...after[host] });
      return [...new Set([...paths, ...own.map(({ path }) => path)])].flatMap((path) => {
        const [former, to] = [before[host][path], after[host][path]];
        const text = own.findLast((one) => one.path === path)?.after ?? null;
        const from = text === null ? former : { kind: "file" as const, access: "", ...to, text };
        const isMade = from === undefined && own.some((one) => one.path.startsWith(`${path}/`));
        const isSame = from?.kind === to?.kind && from?.text === to?.text;
        if (isConfiguration(this.#site, path) || isMade) return [];
        return isSame && from?.access === to?.access ? [] : [{ host, path, from, to }];
      });
    });
  }

  /** The properties that hold for every command. `isKept`: the rival of a newer version may go. */
  judgeVersions(effect: Effect, isKept: (change: Change) => boolean): readonly Violation[] {
    const { before, after, written } = effect;
    // A version that the command has replaced may have been written over afterwards.
    const hidden = written.flatMap(({ write: { host }, path }) => {
      const own = written.filter((one) => one.write.host === host && one.path === path);
      const earlier = own.map(({ after: text }) => toFile(text));
      return [before[host][path], ...earlier].map((from) => {
        return { host, path, from, to: after[host][path] };
      });
    });
    return [...this.listChanges(effect), ...hidden].flatMap((change): Violation | [] => {
      const { path, from, to } = change;
      if (from?.kind !== "file") return [];
      const key = keyOf(path, from.text);
      if (this.#removed.has(key) || this.#takenBack.has(key)) return [];
      const isHeir = (one?: Entry): boolean =>
        one !== undefined && this.#lineOf(keyOf(path, one.text)).includes(key);
      if (isHeir(to)) return [];
      const present = HOSTS.flatMap((host) => after[host][path] ?? []);
      const text = renderChange(change);
      const isNewest = present.every((one) => versionOf(one) < versionOf(from));
      if (isNewest && !present.some(isHeir)) return { property: "lost", text };
      if (to !== undefined && versionOf(to) < versionOf(from)) return { property: "older", text };
      return present.some(isHeir) || isKept(change) ? [] : { property: "merged", text };
    });
  }

  /** A version, and all that it comes from. */
  #lineOf(key: string): readonly string[] {
    const parent = this.#parents.get(key);
    return parent === undefined ? [key] : [key, ...this.#lineOf(parent)];
  }
}

export function renderChange({ host, path, from, to }: Change): string {
  const isOfAccess = from?.kind === to?.kind && from?.text === to?.text;
  const [one, other] = [from, to].map((each) => (isOfAccess ? each?.access : renderEntry(each)));
  return `${host}: ${path} was ${one}, and is ${other}`;
}

export function renderEntry(entry: Entry | undefined): string {
  if (entry?.kind === "file") return `v${versionOf(entry)}`;
  return entry === undefined ? "missing" : `a ${entry.kind}${entry.text && ` to ${entry.text}`}`;
}

/** The number in the last line of a file. */
export function versionOf({ text }: Entry): number {
  return Number(/(\d+);?\n$/.exec(text)?.[1] ?? -1);
}

function toFile(text: string | null): Entry | undefined {
  return text === null ? undefined : { kind: "file", text, access: "" };
}

function keyOf(path: string, text: string): string {
  return `${path}\0${text}`;
}
