/**
 * Corrects the unsafe defaults that releases up to 0.9.0 left in a configuration. The result
 * depends on the configuration alone, so it is the same for a pair, a backup and an export, and a
 * corrected configuration needs no further correction. 0.9.0 reads and keeps all that this writes.
 */
import {
  type Cib,
  hasUnchosenTimeout,
  readPropertyText,
  withoutProperties,
} from "../agent/core/model/index.ts";

const PROMISE_TIMEOUT = "witness-promise-timeout";
const PROTECT_EDITS = "protect-edits";

/** A property that an upgrade sets. */
export interface Correction {
  readonly name: string;
  /** "": it is unset. */
  readonly value: string;
  /** The change and its reason, for people. */
  readonly text: string;
}

/** Releases 0.5.0 to 0.9.0 began every cluster with that timeout. */
const TIMEOUT_CORRECTION: Correction = {
  name: PROMISE_TIMEOUT,
  value: "",
  text: `${PROMISE_TIMEOUT} is 0, because its old default of 20s allowed split brain`,
};

/** The default is written out, so that it holds after a downgrade too. */
const EDITS_CORRECTION: Correction = {
  name: PROTECT_EDITS,
  value: "true",
  text: `${PROTECT_EDITS} is true, so that a deployment undoes no edit of the other host`,
};

/** Lists the corrections that a configuration lacks. */
export function listCorrections(cib: Cib): readonly Correction[] {
  return [
    ...(hasUnchosenTimeout(cib) ? [TIMEOUT_CORRECTION] : []),
    ...(lacksProtectEdits(cib) ? [EDITS_CORRECTION] : []),
  ];
}

/** The command that the history and the timeline show for corrections with these texts. */
export function describeCorrections(texts: readonly string[]): string {
  return `corrects the defaults of an earlier release: ${texts.join("; ")}`;
}

/**
 * An older configuration without the values that must not come into force again, and the
 * corrections that have removed them.
 */
export function withoutOldDefaults(cib: Cib): {
  readonly cib: Cib;
  readonly removed: readonly Correction[];
} {
  const removed = listCorrections(cib).filter(({ value }) => value === "");
  const names = removed.map(({ name }) => name);
  return { cib: withoutProperties(cib, names), removed };
}

function lacksProtectEdits({ properties }: Cib): boolean {
  return readPropertyText(properties, PROTECT_EDITS) === null;
}
