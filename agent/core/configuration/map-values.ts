import type {
  Cib,
  Clone,
  Group,
  NameValues,
  Primitive,
  Resource,
  ResourceTemplate,
  ValueSet,
} from "../model/index.ts";

/** Place of some values: `noun` is the kind of their names, and `owner` is "" for the cluster. */
export interface ValuePlace {
  readonly noun:
    | "property"
    | "meta attribute"
    | "operation option"
    | "parameter"
    | "attribute"
    | "capacity";
  readonly owner: string;
}

/** Returns the replacement for one group of values. */
export type ValueMapper = (values: NameValues, place: ValuePlace) => NameValues;

/** The configuration with all its values mapped, those in sets too. */
export function mapValues(given: Cib, map: ValueMapper): Cib {
  let cib = mapperOf(map, "")(given, "property", "properties", "propertySets");
  const [resources, operations] = [
    mapperOf(map, "resource defaults"),
    mapperOf(map, "operation defaults"),
  ];
  cib = resources(cib, "meta attribute", "resourceDefaults", "resourceDefaultSets");
  cib = operations(cib, "operation option", "operationDefaults", "operationDefaultSets");
  const nodes = cib.nodes.map((node) => {
    const mapped = mapperOf(map, `node ${node.name}`);
    const next = mapped(node, "attribute", "attributes", "attributeSets");
    return mapped(next, "capacity", "utilization", "utilizationSets");
  });
  const templates = cib.templates?.map((template) => mapBody(map, template));
  const all = cib.resources.map((resource) => mapResource(map, resource));
  return { ...cib, nodes, ...(templates && { templates }), resources: all };
}

function mapResource(map: ValueMapper, resource: Resource): Resource {
  if (resource.kind !== "clone") return mapChild(map, resource);
  return { ...mapCollective(map, resource), child: mapChild(map, resource.child) };
}

function mapChild(map: ValueMapper, child: Primitive | Group): Primitive | Group {
  if (child.kind === "primitive") return mapBody(map, child);
  return { ...mapCollective(map, child), members: child.members.map((one) => mapBody(map, one)) };
}

function mapCollective<Collective extends Group | Clone>(map: ValueMapper, resource: Collective) {
  const mapped = mapperOf(map, `resource ${resource.id}`);
  return mapped(mapped(resource, "meta attribute", "meta", "metaSets"), "parameter", "parameters");
}

function mapBody<Body extends Primitive | ResourceTemplate>(map: ValueMapper, given: Body): Body {
  const mapped = mapperOf(map, `resource ${given.id}`);
  let body = mapped(given, "parameter", "parameters", "parameterSets");
  body = mapped(body, "meta attribute", "meta", "metaSets");
  body = mapped(body, "capacity", "utilization", "utilizationSets");
  const operations = body.operations.map((operation) => {
    const own = mapperOf(map, `operation ${operation.id}`);
    const next = own(operation, "operation option", "options", "optionSets");
    return own(next, "parameter", "parameters");
  });
  return { ...body, operations };
}

type Bearer<Plain extends string, Sets extends string> = Partial<
  Record<Plain, NameValues> & Record<Sets, readonly ValueSet[]>
>;

/** Maps two members of one owner: its plain values, and its sets. An absent member stays absent. */
function mapperOf(map: ValueMapper, owner: string) {
  return <All extends Bearer<Plain, Sets>, Plain extends string, Sets extends string = never>(
    bearer: All,
    noun: ValuePlace["noun"],
    plain: Plain,
    sets?: Sets,
  ): All => {
    const values: NameValues | undefined = bearer[plain];
    const list: readonly ValueSet[] | undefined = sets === undefined ? undefined : bearer[sets];
    const mapSet = (set: ValueSet) => ({ ...set, values: map(set.values, { noun, owner }) });
    return {
      ...bearer,
      ...(values && { [plain]: map(values, { noun, owner }) }),
      ...(sets && list && { [sets]: list.map(mapSet) }),
    };
  };
}
