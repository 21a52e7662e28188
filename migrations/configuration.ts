/**
 * The cluster configuration: `cib.json`, its older generations, copies that were set aside, backups
 * and exports. No step changes the stamp, which the nodes compare and the lineage remembers.
 */
import {
  type Change,
  type Cib,
  type CibNotes,
  fillChanges,
  fillProperties,
  isLeftToSets,
  type NameValues,
  withDescriptions,
} from "../agent/core/model/index.ts";

/**
 * The meaning of these properties, up to 0.9.0, while they are unset. It is also their meaning in
 * every file and message, because this release writes them out.
 */
const OLD_DEFAULTS: NameValues = {
  "auto-recovery": "false",
  "drain-timeout": "2s",
  "hold-connections": "false",
  "server-units": "false",
  "service-watch": "warn",
  "witness-backs-fencing": "false",
  "witness-fail-static": "false",
  "witness-fast-takeover": "false",
};

/** The records that releases up to 0.9.0 enclose in `cib.json`, for what older ones refuse. */
export const ENCLOSED_PARTS = [
  { name: "newer", kind: "lb-cluster-newer-members" },
  { name: "later", kind: "lb-cluster-later-properties" },
] as const;

/** The contents of those records. */
export interface EnclosedParts {
  readonly newer?: Partial<Pick<Cib, "alerts" | "properties">> & {
    /** By the id of the resource or template. */
    readonly descriptions?: NameValues;
  };
  readonly later?: NameValues;
}

/** A configuration that any release has stored or sent, in today's form and with its meaning. */
export function upgradeConfiguration(cib: Cib, { newer = {}, later }: EnclosedParts = {}): Cib {
  const { alerts, descriptions = {} } = newer;
  const properties = { ...cib.properties, ...newer.properties, ...later };
  // A map, because an id such as `constructor` is also a member of every object.
  const texts = new Map(Object.entries(descriptions));
  const whole = fillProperties({ ...cib, properties, ...(alerts && { alerts }) }, OLD_DEFAULTS);
  return withDescriptions(whole, ({ id, description }) => texts.get(id) ?? description);
}

/** The same for the notes beside it, which may have a configuration to go back to. */
export function upgradeNotes(notes: CibNotes): CibNotes {
  const { unconfirmed } = notes;
  if (unconfirmed === null) return notes;
  const without = upgradeConfiguration(unconfirmed.without);
  return { ...notes, unconfirmed: { ...unconfirmed, without } };
}

/** The same for changes to `cib`: only up to 0.9.0 do they leave those properties unset. */
export function upgradeChanges(changes: readonly Change[], cib?: Cib): readonly Change[] {
  return fillChanges(changes, OLD_DEFAULTS, cib?.propertySets);
}

/**
 * The old defaults that hold in `cib` although they cannot be written out, so that a peer of 0.9.0
 * has the same values. An absent `protect-edits` awaits its correction, and must not look like a
 * choice. A property that is left to a set needs a value while the rule of that set does not hold.
 */
export function findUnwrittenValues({ properties, propertySets }: Cib): NameValues {
  const ofSets = Object.entries(OLD_DEFAULTS).filter(([name]) => isLeftToSets(name, propertySets));
  const unset = [...ofSets, ["protect-edits", "false"] as const].filter(
    ([name]) => !Object.hasOwn(properties, name),
  );
  return Object.fromEntries(unset);
}

/**
 * True for the attributes of an XML export of a release up to 0.9.0. No Pacemaker has that feature
 * set together with that schema, and later exports name their client.
 */
export function isOldExport(attribute: (name: string) => string | null): boolean {
  const isOurs =
    attribute("crm_feature_set") === "3.0.13" && attribute("validate-with") === "pacemaker-3.9";
  return isOurs && attribute("update-client") === null;
}

const ADDED_PROPERTIES = {
  "0.2.0": [
    "auto-recovery",
    "server-units",
    "service-watch",
    "service-watch-paths",
    "witness-backs-fencing",
  ],
  "0.3.0": ["hold-connections", "reset-connections", "service-watch-skip"],
  "0.4.0": ["drain-timeout", "witness-fail-static"],
  "0.5.0": ["protect-edits", "witness-promise-timeout"],
  "0.6.0": ["witness-fast-takeover"],
};

/** The first release with a property: the member `since` of `lbctl property describe`. */
export function findFirstRelease(property: string): string {
  const added = Object.entries(ADDED_PROPERTIES).find(([, names]) => names.includes(property));
  return added?.[0] ?? "0.1.0";
}
