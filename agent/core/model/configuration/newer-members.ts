/**
 * Members of the configuration that the first release refuses. They are sent and stored beside the
 * rest, so that such a node can still read the rest, even after a downgrade.
 */
import type { Alert } from "./alert.ts";
import type { Cib } from "./cib.ts";
import { listPropertiesAfter } from "./cluster-properties.ts";
import type { Group, Primitive } from "./resource.ts";
import type { NameValues } from "./shape.ts";

/** Names of the cluster properties that the first release refuses. */
export const NEWER_PROPERTIES = listPropertiesAfter("0.1.0");

/** The newer members of one configuration. */
export interface NewerMembers {
  readonly alerts?: readonly Alert[];
  /** By the id of the resource or template. */
  readonly descriptions?: NameValues;
  /** Those of `NEWER_PROPERTIES` that are set. */
  readonly properties?: NameValues;
}

/** Splits a CIB into the part that the first release knows and the rest, null if empty. */
export function splitNewer(cib: Cib): {
  readonly known: Cib;
  readonly newer: NewerMembers | null;
} {
  const { kept, properties } = splitProperties(cib, NEWER_PROPERTIES);
  const { alerts, ...rest } = kept;
  const texts = new Map<string, string>();
  const known = describeAll(rest, ({ id, description }) => {
    if (description !== undefined) texts.set(id, description);
    return undefined;
  });
  const newer = {
    ...(alerts === undefined ? {} : { alerts }),
    ...(texts.size === 0 ? {} : { descriptions: Object.fromEntries(texts) }),
    ...(kept === cib ? {} : { properties }),
  };
  return Object.keys(newer).length === 0 ? { known: cib, newer: null } : { known, newer };
}

/** Takes the named properties out of a CIB. If none of them is set, `kept` is the same object. */
export function splitProperties(
  cib: Cib,
  names: readonly string[],
): { readonly kept: Cib; readonly properties: NameValues } {
  const all = Object.entries(cib.properties);
  const taken = all.filter(([name]) => names.includes(name));
  if (taken.length === 0) return { kept: cib, properties: {} };
  const left = Object.fromEntries(all.filter(([name]) => !names.includes(name)));
  return { kept: { ...cib, properties: left }, properties: Object.fromEntries(taken) };
}

/** Reverses `splitNewer`; descriptions of resources that no longer exist are left out. */
export function joinNewer(known: Cib, newer: NewerMembers): Cib {
  const { alerts, descriptions = {} } = newer;
  const properties = { ...known.properties, ...newer.properties };
  // A map, because an id such as `constructor` is also a member of every object.
  const texts = new Map(Object.entries(descriptions));
  const cib = describeAll({ ...known, properties }, ({ id }) => texts.get(id));
  return alerts === undefined ? cib : { ...cib, alerts };
}

interface Described {
  readonly id: string;
  readonly description?: string;
}

type Describe = (one: Described) => string | undefined;

function describeAll(cib: Cib, describe: Describe): Cib {
  const resources = cib.resources.map((resource) =>
    resource.kind === "clone"
      ? { ...described(resource, describe), child: describeSingle(resource.child, describe) }
      : describeSingle(resource, describe),
  );
  const templates = cib.templates?.map((template) => described(template, describe));
  return { ...cib, resources, ...(templates === undefined ? {} : { templates }) };
}

function describeSingle(resource: Primitive | Group, describe: Describe): Primitive | Group {
  if (resource.kind === "primitive") return described(resource, describe);
  const members = resource.members.map((member) => described(member, describe));
  return { ...described(resource, describe), members };
}

/** A copy with the description that `describe` gives; undefined removes it. */
function described<One extends Described>(one: One, describe: Describe): One {
  const description = describe(one);
  if (description !== undefined) return { ...one, description };
  const copy: One & { description?: string } = { ...one };
  delete copy.description;
  return copy;
}
