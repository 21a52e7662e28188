/** The XML output of `crm_mon`, valid against the schemas that Pacemaker publishes for it. */

import { readText } from "../../../agent/core/configuration/index.ts";
import {
  type FailureStatus,
  type NodeStatus,
  type ResourcePlace,
  type ResourceStatus,
  readProperty,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { compareText } from "../../../base/index.ts";
import { type XmlTree, xml, xmlUnlessEmpty } from "../../cib-xml/xml-document.ts";
import { thresholdsOf } from "../../render/configuration/render-config.ts";
import { isFailedOn } from "../../render/render-resources.ts";
import { isShown } from "../../render/status/status-sections.ts";
import { renderWallTime } from "../../render/wall-time.ts";
import { renderUtcTime } from "../tool.ts";
import { listBans, type MonView, type Section, shownFencings } from "./mon-view.ts";

/** The exit code shown for an operation that has no exit status: OCF's generic error. */
const NO_STATUS = 1;

/** All sections that were asked for, without the element around them. */
export function writeMon(view: MonView): readonly XmlTree[] {
  const { whole, sections } = view;
  const last_updated = renderUtcTime(whole.nowWallMs);
  const daemon = xml("pacemakerd", { sys_from: "lb-agent", state: "running", last_updated });
  const nodes = view.status.nodes.map((node) => writeNode(view, node));
  const parts: readonly (readonly XmlTree[])[] = [
    sections.has("stack") ? [daemon] : [],
    xmlUnlessEmpty("summary", writeSummary(view)),
    sections.has("nodes") ? [xml("nodes", {}, nodes)] : [],
    sections.has("resources") ? [xml("resources", {}, writeResourceList(view))] : [],
    xmlUnlessEmpty("node_attributes", sections.has("attributes") ? writeAttributes(view) : []),
    xmlUnlessEmpty("node_history", writeHistory(view)),
    xmlUnlessEmpty(
      "failures",
      sections.has("failures") ? view.status.failures.map(writeFailure) : [],
    ),
    xmlUnlessEmpty("fence_history", writeFencings(view)),
    xmlUnlessEmpty("bans", sections.has("bans") ? writeBans(view) : []),
  ];
  return parts.flat();
}

function writeSummary(view: MonView): readonly XmlTree[] {
  const { whole, cib, sections } = view;
  const [, user = "", client = "", origin = ""] =
    /^(.*) via (.*) on (\S+)$/.exec(whole.lastChangeBy) ?? [];
  const parts: readonly (readonly [Section, readonly XmlTree[]])[] = [
    ["stack", [xml("stack", { type: "lb-cluster" })]],
    ["dc", [writeDc(view)]],
    [
      "times",
      [
        xml("last_update", { time: renderWallTime(whole.nowWallMs) }),
        xml("last_change", { time: renderWallTime(whole.lastChangeWallMs), user, client, origin }),
      ],
    ],
    [
      "counts",
      [
        xml("nodes_configured", { number: whole.nodes.length }),
        xml("resources_configured", {
          number: whole.resourceCount,
          disabled: whole.disabledCount,
          blocked: whole.blockedCount,
        }),
      ],
    ],
    [
      "options",
      [
        xml("cluster_options", {
          "stonith-enabled": whole.isStonithEnabled,
          "symmetric-cluster": readProperty(cib.properties, "symmetric-cluster"),
          "no-quorum-policy": readProperty(cib.properties, "no-quorum-policy"),
          "maintenance-mode": whole.isMaintenance,
          "stop-all-resources": readProperty(cib.properties, "stop-all-resources"),
          "stonith-timeout-ms": readProperty(cib.properties, "stonith-timeout"),
          "priority-fencing-delay-ms": readProperty(cib.properties, "priority-fencing-delay"),
        }),
      ],
    ],
  ];
  return parts.flatMap(([section, trees]) => (sections.has(section) ? trees : []));
}

function writeDc({ whole }: MonView): XmlTree {
  const dc = whole.nodes.find(({ name }) => name === whole.dc);
  if (dc === undefined) return xml("current_dc", { present: false });
  const releases = new Set(whole.nodes.flatMap(({ release }) => (release === "" ? [] : [release])));
  return xml("current_dc", {
    present: true,
    version: dc.release,
    name: dc.name,
    id: dc.id,
    with_quorum: whole.quorum.isQuorate,
    mixed_version: releases.size > 1,
  });
}

function writeNode(view: MonView, node: NodeStatus): XmlTree {
  const { whole, given } = view;
  const { name, id, state, release, attributes, isOnline } = node;
  const health = Object.entries(attributes).flatMap(([attribute, value]) =>
    attribute.startsWith("#health") ? [value] : [],
  );
  const isLost = state === "UNCLEAN" || state === "held";
  const resources = writeNodeResources(view, node);
  return xml(
    "node",
    {
      name,
      id,
      online: isOnline,
      standby: node.isStandby,
      standby_onfail: false,
      maintenance: node.isMaintenance,
      pending: state === "pending",
      unclean: isLost,
      health: ["red", "yellow"].find((colour) => health.includes(colour)) ?? "green",
      feature_set: release === "" ? null : release,
      shutdown: !["", "0"].includes(readText(attributes, "shutdown") ?? ""),
      expected_up: isOnline || isLost,
      is_dc: name === whole.dc,
      resources_running: resources.length,
      type: "member",
    },
    given.has("group-by-node") ? resources : [],
  );
}

function writeAttributes({ status }: MonView): readonly XmlTree[] {
  return status.nodes.flatMap(({ name, attributes }) => {
    const values = Object.entries(attributes)
      .sort(([a], [b]) => compareText(a, b))
      .map(([attribute, value]) => xml("attribute", { name: attribute, value }));
    return values.length === 0 ? [] : [xml("node", { name }, values)];
  });
}

function writeHistory({ status, cib, sections }: MonView): readonly XmlTree[] {
  const withOperations = sections.has("operations");
  if (!withOperations && !sections.has("failcounts")) return [];
  const thresholds = thresholdsOf(cib);
  return status.nodes.flatMap(({ name }) => {
    const all = status.operations.filter(({ node }) => node === name);
    const shown = all.filter((operation) => isShown(operation, all));
    const failcounts = status.failcounts.filter(({ node }) => node === name);
    const ids = new Set([...shown, ...failcounts].map(({ resource }) => resource));
    if (ids.size === 0) return [];
    const resources = [...ids].map((id) => {
      const failcount = failcounts.find(({ resource }) => resource === id);
      const count = failcount?.count ?? 0;
      const lastMs = failcount?.lastFailureWallMs ?? 0;
      const operations = shown.filter(({ resource }) => resource === id);
      return xml(
        "resource_history",
        {
          id,
          orphan: !thresholds.has(id),
          "migration-threshold": failcount?.migrationThreshold ?? thresholds.get(id) ?? 1_000_000,
          "fail-count": count === 0 ? null : count,
          "last-failure": count === 0 || lastMs === 0 ? null : renderWallTime(lastMs),
        },
        withOperations ? operations.map(writeOperation) : [],
      );
    });
    return [xml("node", { name }, resources)];
  });
}

function writeOperation(operation: MonView["status"]["operations"][number]): XmlTree {
  const { callId, intervalMs, status, outcome, atWallMs, ranForMs } = operation;
  const isProbe = operation.operation === "monitor" && intervalMs === 0;
  return xml("operation_history", {
    call: callId,
    task: isProbe ? "probe" : operation.operation,
    rc: status,
    rc_text: outcome,
    interval: intervalMs === 0 ? null : `${intervalMs}ms`,
    "last-rc-change": renderWallTime(atWallMs),
    "exec-time": `${ranForMs}ms`,
    "queue-time": "0ms",
  });
}

function writeFailure(failure: FailureStatus): XmlTree {
  const { resource, operation, intervalMs, status, outcome, reason } = failure;
  return xml("failure", {
    op_key: `${resource}_${operation}_${intervalMs}`,
    node: failure.node,
    exitstatus: status < 0 ? "error" : outcome,
    exitreason: reason === "" ? "none" : reason,
    exitcode: status < 0 ? NO_STATUS : status,
    call: failure.callId,
    status: status < 0 ? outcome : "complete",
    "last-rc-change": renderUtcTime(failure.atWallMs),
    queued: 0,
    exec: failure.ranForMs,
    interval: intervalMs,
    task: operation,
  });
}

function writeFencings(view: MonView): readonly XmlTree[] {
  return shownFencings(view).map(({ isOk, reason, by, method, target, client, endedAtWallMs }) =>
    xml("fence_event", {
      status: isOk ? "success" : "failed",
      "exit-reason": reason === "" ? null : reason,
      delegate: by.join(","),
      action: method,
      target,
      client,
      origin: view.whole.localNode,
      completed: renderUtcTime(endedAtWallMs),
    }),
  );
}

function writeBans({ cib, banPrefix }: MonView): readonly XmlTree[] {
  return listBans(cib, banPrefix).map(({ id, resource, node, score, isForPromoted }) =>
    xml("ban", {
      id,
      resource,
      node,
      weight: score,
      "promoted-only": isForPromoted,
      master_only: isForPromoted,
    }),
  );
}

/** The resources on a node, without groups and clones around them. */
function writeNodeResources(view: MonView, { name }: NodeStatus): readonly XmlTree[] {
  return view.status.resources.flatMap((resource) =>
    resource.places
      .filter(({ node }) => node === name)
      .map((place) => writeResource(view, resource, [place])),
  );
}

/** All resources. With `--group-by-node`, only those that have a stopped copy. */
function writeResourceList(view: MonView): readonly XmlTree[] {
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
