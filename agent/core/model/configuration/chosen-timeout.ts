/**
 * `witness-promise-timeout=20s` stays only where an operator has chosen it. A node attribute
 * records the choice, because those may have any name and travel in every backup and export.
 */
import type { Cib } from "./cib.ts";
import { readPropertyText } from "./read-property.ts";
import type { NameValues } from "./shape.ts";

const TIMEOUT = "20s";
const CHOSEN_ATTRIBUTE = "chosen-witness-promise-timeout";

/** Records that an operator has just assigned the timeout that `cib` has. */
export function markChosenTimeout(cib: Cib): Cib {
  const mark: NameValues = hasThatTimeout(cib) ? { [CHOSEN_ATTRIBUTE]: TIMEOUT } : {};
  const nodes = cib.nodes.map((node) => {
    const { [CHOSEN_ATTRIBUTE]: _former, ...others } = node.attributes;
    return { ...node, attributes: { ...others, ...mark } };
  });
  return { ...cib, nodes };
}

/** True if the timeout is 20s, and no operator has chosen it. */
export function hasUnchosenTimeout(cib: Cib): boolean {
  const isChosen = cib.nodes.some(({ attributes }) => Object.hasOwn(attributes, CHOSEN_ATTRIBUTE));
  return hasThatTimeout(cib) && !isChosen;
}

function hasThatTimeout({ properties }: Cib): boolean {
  return readPropertyText(properties, "witness-promise-timeout") === TIMEOUT;
}
