/** Resources in the XML of `crm_mon`: one element for each copy, inside groups and clones. */
import {
  type NodeStatus,
  type ResourcePlace,
  type ResourceStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { type XmlTree, xml } from "../../cib-xml/xml-text.ts";
import { isFailedOn } from "../../render/render-resource.ts";
import type { MonView } from "./mon-view.ts";

/** The resources on a node, without groups and clones around them. */
export function writeNodeResources(view: MonView, { name }: NodeStatus): readonly XmlTree[] {
  return view.status.resources.flatMap((resource) =>
    resource.places
      .filter(({ node }) => node === name)
      .map((place) => writeResource(view, resource, [place])),
  );
}

/** All resources. With `--group-by-node`, only those that have a stopped copy. */
export function writeResourceList(view: MonView): readonly XmlTree[] {
  const isByNode = view.given.has("group-by-node");
  const resources = view.status.resources.filter(
    ({ places, instancesMax }) => !isByNode || places.length < instancesMax,
  );
  const seen = new Set<string>();
  return resources.flatMap((resource) => {
    const { group, clone } = resource;
    if (clone === "" && group === "") return [writeResource(view, resource, resource.places)];
    const kind = clone === "" ? "group" : "clone";
    const key = `${kind} ${clone === "" ? group : clone}`;
    if (seen.has(key)) return [];
    seen.add(key);
    const inClone = resources.filter((each) => each.clone === clone);
    if (clone !== "") return [writeClone(view, inClone)];
    const members = resources.filter((each) => each.clone === "" && each.group === group);
    const trees = members.map((each) => writeResource(view, each, each.places));
    return [writeGroup(group, members, trees)];
  });
}

function writeGroup(
  id: string,
  members: readonly ResourceStatus[],
  trees: readonly XmlTree[],
): XmlTree {
  const managed = members.some(({ isManaged }) => isManaged);
  const disabled = members.every(({ isDisabled }) => isDisabled);
  return xml("group", { id, number_resources: members.length, managed, disabled }, trees);
}

function writeClone(view: MonView, members: readonly ResourceStatus[]): XmlTree {
  const [{ clone, group } = { clone: "", group: "" }] = members;
  const isDisabled = members.every((each) => each.isDisabled);
  return xml(
    "clone",
    {
      id: clone,
      multi_state: members.some(({ isPromotable }) => isPromotable),
      unique: members.some(({ isUnique }) => isUnique),
      managed: members.some(({ isManaged }) => isManaged),
      disabled: isDisabled,
      failed: members.some(({ isFailed }) => isFailed),
      failure_ignored: members.some(({ isFailureIgnored }) => isFailureIgnored),
      target_role: isDisabled ? "Stopped" : null,
    },
    listInstances(members).flatMap(({ number, copies }) => {
      const trees = copies.map(({ resource, places }) => writeResource(view, resource, places));
      return group === "" ? trees : [writeGroup(`${group}:${number}`, members, trees)];
    }),
  );
}

/** One instance of a clone: each member with its place, or with none if it is stopped. */
interface Instance {
  readonly number: number;
  readonly copies: readonly {
    readonly resource: ResourceStatus;
    readonly places: readonly ResourcePlace[];
  }[];
}

/** Instances of a unique clone by number; of any other clone by node, then the stopped ones. */
function listInstances(members: readonly ResourceStatus[]): readonly Instance[] {
  if (members.some(({ isUnique }) => isUnique)) {
    const numberOf = (id: string): number => Number(id.slice(withoutNumber(id).length + 1));
    const numbers = [...new Set(members.map(({ id }) => numberOf(id)))];
    return numbers.map((number) => ({
      number,
      copies: members
        .filter(({ id }) => numberOf(id) === number)
        .map((resource) => ({ resource, places: resource.places })),
    }));
  }
  const nodes = [...new Set(members.flatMap(({ places }) => places.map(({ node }) => node)))];
  const instancesMax = Math.max(...members.map((each) => each.instancesMax));
  const stopped = Array.from({ length: Math.max(0, instancesMax - nodes.length) }, () => "");
  return [...nodes, ...stopped].map((node, number) => ({
    number,
    copies: members.map((resource) => ({
      resource,
      places: resource.places.filter((place) => place.node === node),
    })),
  }));
}

function writeResource(
  { whole }: MonView,
  resource: ResourceStatus,
  places: readonly ResourcePlace[],
): XmlTree {
  const [place] = places;
  const isClone = resource.clone !== "";
  const isFailed = isClone
    ? places.some(({ node }) => isFailedOn(whole, resource, node))
    : resource.isFailed;
  return xml(
    "resource",
    {
      id: resource.id,
      resource_agent: resource.agent,
      role: isClone ? (place?.role ?? "Stopped") : resource.role,
      target_role: resource.isDisabled ? "Stopped" : null,
      active: places.length > 0,
      orphaned: resource.isOrphan,
      blocked: resource.isBlocked,
      managed: place?.isManaged ?? resource.isManaged,
      failed: isFailed,
      failure_ignored: resource.isFailureIgnored,
      nodes_running_on: places.length,
      locked_to: resource.lockedTo === "" ? null : resource.lockedTo,
    },
    places.map(({ node }) => {
      const id = whole.nodes.find(({ name }) => name === node)?.id ?? node;
      return xml("node", { name: node, id, cached: true });
    }),
  );
}
