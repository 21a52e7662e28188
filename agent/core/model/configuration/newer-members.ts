/**
 * Members of the configuration that the first release refuses. They are sent and stored beside the
 * rest, so that such a node can still read the rest, even after a downgrade.
 */
import type { Alert } from "./alert.ts";
import type { Cib } from "./cib.ts";
import type { Group, Primitive } from "./resource.ts";
import type { NameValues } from "./shape.ts";

/** The newer members of one configuration. */
export interface NewerMembers {
  readonly alerts?: readonly Alert[];
  /** By the id of the resource or template. */
  readonly descriptions?: NameValues;
}

/** Splits a CIB into the part that the first release knows and the rest, null if empty. */
export function splitNewer(cib: Cib): {
  readonly known: Cib;
  readonly newer: NewerMembers | null;
} {
  const { alerts, ...rest } = cib;
  const texts = new Map<string, string>();
  const known = describeAll(rest, ({ id, description }) => {
    if (description !== undefined) texts.set(id, description);
    return undefined;
  });
  if (alerts === undefined && texts.size === 0) return { known: cib, newer: null };
  const descriptions = texts.size === 0 ? {} : { descriptions: Object.fromEntries(texts) };
  return { known, newer: { ...(alerts === undefined ? {} : { alerts }), ...descriptions } };
}

/** Reverses `splitNewer`; descriptions of resources that no longer exist are left out. */
export function joinNewer(known: Cib, { alerts, descriptions = {} }: NewerMembers): Cib {
  // A map, because an id such as `constructor` is also a member of every object.
  const texts = new Map(Object.entries(descriptions));
  const cib = describeAll(known, ({ id }) => texts.get(id));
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
