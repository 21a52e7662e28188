/** Passes a `certbot delete` on to the other host. */

/** A lineage that both hosts have had, as one of them has it now. */
export interface SharedLineage {
  /** Its present certificate or, after a deletion, the last one. */
  readonly fingerprint: string;
  readonly isDeleted: boolean;
  /** True if a server of this host uses it. */
  readonly isUsed: boolean;
  /** True if it came from the other host. */
  readonly isCopy: boolean;
}

export type SharedLineages = Readonly<Record<string, SharedLineage>>;

/**
 * The fate of a deleted lineage on one host. `missed`: it was deleted here, and a server here uses
 * it. `waiting`: it stays until no server uses it. `kept`: this host has renewed it for itself.
 */
export type Fate = "missed" | "waiting" | "removed" | "kept" | "forgotten";

/** The fates on the host that has `own`, by the names of the lineages. */
export function decideDeletions(
  own: SharedLineages,
  other: SharedLineages,
): Readonly<Record<string, Fate>> {
  const decide = (here: SharedLineage, there: SharedLineage | undefined): Fate | null => {
    if (here.isDeleted && (there === undefined || there.isDeleted)) return "forgotten";
    if (here.isDeleted) return here.isUsed ? "missed" : null;
    if (!there?.isDeleted) return null;
    if (here.isUsed || there.isUsed) return "waiting";
    return here.isCopy || here.fingerprint === there.fingerprint ? "removed" : "kept";
  };
  return Object.fromEntries(
    Object.entries(own).flatMap(([name, here]) => {
      const fate = decide(here, other[name]);
      return fate === null ? [] : [[name, fate]];
    }),
  );
}
