/** The XML output of `crm_mon`, valid against the schemas that Pacemaker publishes for it. */

import { readBoolean, readDurationMs, readText } from "../../../agent/core/configuration/index.ts";
import type { FailureStatus, NodeStatus } from "../../../agent/core/model/index.ts";
import { compareText } from "../../../base/index.ts";
import { type XmlTree, xml, xmlUnlessEmpty } from "../../cib-xml/xml-text.ts";
import { thresholdsOf } from "../../render/configuration/render-config.ts";
import { isShown } from "../../render/status/status-sections.ts";
import { renderWallTime } from "../../render/wall-time.ts";
import { renderUtcTime } from "../tool.ts";
import { listBans } from "./list-bans.ts";
import { writeNodeResources, writeResourceList } from "./mon-resources.ts";
import { shownFencings } from "./mon-text.ts";
import type { MonView, Section } from "./mon-view.ts";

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
          "symmetric-cluster": readBoolean(cib.properties, "symmetric-cluster", true),
          "no-quorum-policy": readText(cib.properties, "no-quorum-policy") ?? "stop",
          "maintenance-mode": whole.isMaintenance,
          "stop-all-resources": readBoolean(cib.properties, "stop-all-resources", false),
          "stonith-timeout-ms": readDurationMs(cib.properties, "stonith-timeout", 60_000),
          "priority-fencing-delay-ms": readDurationMs(cib.properties, "priority-fencing-delay", 0),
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
