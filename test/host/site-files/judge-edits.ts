/**
 * Judges whether a command has undone what somebody wrote on a host. It knows the number of each
 * version and where it was written, and treats all files alike.
 */
import type { Written } from "./host-disk.ts";
import { type Effect, renderChange, type Violation, versionOf } from "./judge-files.ts";
import { HOSTS } from "./random-steps.ts";

export class EditJudge {
  /** The versions that were written on a host, and those since the last revision. */
  readonly #written = new Set<string>();
  readonly #recent = new Set<string>();

  note({ path, after }: Written): void {
    for (const all of [this.#written, this.#recent]) all.add(`${path}\0${after}`);
  }

  /** For a version that the operator has taken into the checkout. From then on it is Git's. */
  noteCommitted(path: string, text: string): void {
    for (const all of [this.#written, this.#recent]) all.delete(`${path}\0${text}`);
  }

  noteRevision(): void {
    this.#recent.clear();
  }

  /** An interrupted deployment may have been completed, with what both hosts now have. */
  noteInterrupted({ ip1, ip2 }: Effect["after"]): void {
    for (const [path, { text }] of Object.entries(ip1))
      if (ip2[path]?.text === text) this.#recent.delete(`${path}\0${text}`);
  }

  /** A rollback is asked to take deployed versions back, and no others. */
  judge({ before, after }: Effect, isRollback: boolean): readonly Violation[] {
    const guarded = isRollback ? this.#recent : this.#written;
    return HOSTS.flatMap((host) =>
      Object.entries(before[host]).flatMap(([path, from]): Violation | [] => {
        const to = after[host][path];
        const isOlder = to?.kind === "file" && versionOf(to) < versionOf(from);
        if (!isOlder || !guarded.has(`${path}\0${from.text}`)) return [];
        return { property: "undone", text: renderChange({ host, path, from, to }) };
      }),
    );
  }
}
