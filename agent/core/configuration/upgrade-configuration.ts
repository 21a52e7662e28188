/**
 * Corrects the unsafe defaults that releases up to 0.9.0 left in a configuration. The result
 * depends on the configuration alone, so it is the same for a pair, a backup and an export, and a
 * corrected configuration needs no further correction. 0.9.0 reads and keeps all that this writes.
 */
import {
  type Assignments,
  type Cib,
  type NameValues,
  readPropertyText,
  splitProperties,
} from "../model/index.ts";

const PROMISE_TIMEOUT = "witness-promise-timeout";
const PROTECT_EDITS = "protect-edits";

/** The timeout with which releases 0.5.0 to 0.9.0 began every cluster. */
const OLD_TIMEOUT = "20s";

/**
 * Says that an operator has chosen that same timeout. It is a node attribute because those may have
 * any name, so that every release keeps it in its changes, backups and exports.
 */
const CHOSEN_ATTRIBUTE = "chosen-witness-promise-timeout";

/** A property that an upgrade sets. */
export interface Correction {
  readonly name: string;
  /** "": it is unset. */
  readonly value: string;
  /** The change and its reason, for people. */
  readonly text: string;
}

const TIMEOUT_CORRECTION: Correction = {
  name: PROMISE_TIMEOUT,
  value: "",
  text: `${PROMISE_TIMEOUT} is 0, because its old default of ${OLD_TIMEOUT} allowed split brain`,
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
    ...(hasOldTimeout(cib) ? [TIMEOUT_CORRECTION] : []),
    ...(lacksProtectEdits(cib) ? [EDITS_CORRECTION] : []),
  ];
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
  return { cib: splitProperties(cib, names).kept, removed };
}

/** Keeps later corrections away from the properties that have just been assigned in `cib`. */
export function withChoices(cib: Cib, assigned: Assignments): Cib {
  const isUnset = Object.hasOwn(assigned, PROTECT_EDITS) && lacksProtectEdits(cib);
  const properties = { ...cib.properties, ...(isUnset && { [PROTECT_EDITS]: "true" }) };
  if (!Object.hasOwn(assigned, PROMISE_TIMEOUT)) return { ...cib, properties };
  const isOld = readPropertyText(properties, PROMISE_TIMEOUT) === OLD_TIMEOUT;
  const mark: NameValues = isOld ? { [CHOSEN_ATTRIBUTE]: OLD_TIMEOUT } : {};
  const nodes = cib.nodes.map((node) => {
    const { [CHOSEN_ATTRIBUTE]: _former, ...others } = node.attributes;
    return { ...node, attributes: { ...others, ...mark } };
  });
  return { ...cib, properties, nodes };
}

function hasOldTimeout({ properties, nodes }: Cib): boolean {
  const isChosen = nodes.some(({ attributes }) => Object.hasOwn(attributes, CHOSEN_ATTRIBUTE));
  return readPropertyText(properties, PROMISE_TIMEOUT) === OLD_TIMEOUT && !isChosen;
}

function lacksProtectEdits({ properties }: Cib): boolean {
  return readPropertyText(properties, PROTECT_EDITS) === null;
}
