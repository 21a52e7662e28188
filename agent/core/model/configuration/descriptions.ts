/** The descriptions of all resources and templates of a configuration. */
import type { Cib } from "./cib.ts";
import type { Group, Primitive } from "./resource.ts";

interface Described {
  readonly id: string;
  readonly description?: string;
}

type Describe = (one: Described) => string | undefined;

/** The CIB with the description that `describe` gives to each; undefined removes it. */
export function withDescriptions(cib: Cib, describe: Describe): Cib {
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

function described<One extends Described>(one: One, describe: Describe): One {
  const description = describe(one);
  if (description !== undefined) return { ...one, description };
  const copy: One & { description?: string } = { ...one };
  delete copy.description;
  return copy;
}
