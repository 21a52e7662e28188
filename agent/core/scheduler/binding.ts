/**
 * The meaning of an edge for its ends, `first` and `next`. With nothing given, `next` waits for
 * `first` if both happen. Each member adds something, whatever the others say.
 */
export interface Binding {
  /**
   * The end that has to happen too because the other one does.
   * - `next`: it happens because `first` does.
   * - `realStop`: `first` is no migration where `next` happens and is none.
   * - `restart`: the stop and the start of one resource, each because of the other.
   * - `stop`: a stop that makes way for `next`, which starts or stops a neighbour.
   * - `demotion`: a promoted resource is demoted before its stop.
   */
  readonly requires?: "next" | "realStop" | "restart" | "stop" | "demotion";
  /**
   * The effect of a `first` that is impossible.
   * - `next`: it cannot happen without `first`.
   * - `late`: the same for an order that is not reversed on the way down; what is done stays.
   * - `few`: `next` is a point that needs only some of those before it.
   */
  readonly blocks?: "next" | "late" | "few";
  /** The end that is part of the plan whenever the other one happens, though nothing needs it. */
  readonly shows?: "first" | "next";
  /**
   * The case in which the edge counts at all.
   * - `sameNode`: both are on one node. `leaving`: the same, and `first` is necessary.
   * - `capacity`: `first` makes room on the node that `next` goes to.
   * - `restarting`: `first` is not replaced by a migration.
   */
  readonly only?: "sameNode" | "leaving" | "capacity" | "restarting";
  /** `first` is half of a migration, and `next` its other half, the stop or the start after it. */
  readonly migrates?: "half" | "start";
  /** `next` makes `first` superfluous instead of waiting for it. */
  readonly replaces?: "first";
}

export const ORDER: Binding = {};
/** `next` cannot happen without `first`. */
export const NEEDS: Binding = { blocks: "next" };
/** `next` depends on `first`: it happens with it, and cannot happen without it. */
export const DEPENDS: Binding = { requires: "next", blocks: "next" };
