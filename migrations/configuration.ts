/**
 * The cluster configuration: `cib.json`, its older generations, copies that were set aside, backups
 * and exports. No step changes the stamp, which the nodes compare and the lineage remembers.
 */
import { type Cib, type NameValues, withDescriptions } from "../agent/core/model/index.ts";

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

/** A configuration that any release has stored, in today's form and with the same meaning. */
export function upgradeConfiguration(cib: Cib, { newer = {}, later }: EnclosedParts = {}): Cib {
  const { alerts, descriptions = {} } = newer;
  const properties = { ...cib.properties, ...newer.properties, ...later };
  // A map, because an id such as `constructor` is also a member of every object.
  const texts = new Map(Object.entries(descriptions));
  const whole = { ...cib, properties, ...(alerts && { alerts }) };
  return withDescriptions(whole, ({ id, description }) => texts.get(id) ?? description);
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
