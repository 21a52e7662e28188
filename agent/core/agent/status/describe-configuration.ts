/** Findings about the configuration. */

import { findBuiltInServer, HIDDEN, shownCommands } from "../../../../base/index.ts";
import { findMonitoring, type Monitoring } from "../../configuration/index.ts";
import { copyCommand } from "../../inspection/index.ts";
import {
  type Cib,
  type DownBackend,
  type Finding,
  findingOf,
  type LostChange,
  listPrimitives,
  type ProtocolVersions,
  type RefusedPackets,
  type ResourceId,
  type ResourceStatus,
  withoutNumber,
} from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { holdsAddress } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { Identity } from "../state/identity.ts";

// Refused packets: who sends them, and what to do about it.

/**
 * One finding for each sender and cause, the peer's own first. A sender's address may be forged.
 */
export function explainRefused(state: AgentState): readonly Finding[] {
  const { heartbeat, identity } = state;
  const { refused, speaks } = heartbeat;
  const theirs = findPeerVersions(identity, refused);
  const isPeer = ({ from }: RefusedPackets): boolean => identity.peer.addresses.includes(from);
  const tell = (one: RefusedPackets): string => {
    if (!isPeer(one)) return describeStranger(one);
    if (one.cause === "wrongVersion" && theirs !== null && speaks !== null) {
      return `Packets were refused: ${describeVersions(identity, { theirs, ours: speaks })}`;
    }
    return describeOfPeer(one, identity.peer.name);
  };
  const ordered = [...refused.filter(isPeer), ...refused.filter((one) => !isPeer(one))];
  return ordered
    .map((one) => {
      const fix = isPeer(one) ? bringTogether(state, one.cause) : "";
      const node = isPeer(one) ? identity.peer.name : "";
      return findingOf("refused-packets", { node, text: tell(one), fix });
    })
    .filter(({ text }) => text !== "");
}

/**
 * Commands after which both nodes are in one cluster; "": none are known. A node that has nothing
 * to run joins the other one, which stops no service. In a cluster with resources only the key is
 * copied.
 */
function bringTogether(state: AgentState, cause: RefusedPackets["cause"]): string {
  if (cause !== "wrongKey" && cause !== "foreignCluster") return "";
  const { identity, cib, inspections } = state;
  const { local, peer } = identity;
  // In a key replacement this node is one step behind: its file is good, and not in use yet.
  const amiss = inspections.here?.inspection.host?.filesAmiss;
  const isKeyDue = amiss?.how === "changed" && amiss.names.includes("authkey");
  if (isKeyDue) return `on ${local.name}: systemctl restart lb-agent`;
  if (cib.resources.length === 0) {
    const join = "lbctl cluster stop; lbctl cluster join - --force; lbctl cluster start";
    return `on ${peer.name}: lbctl cluster token; then on ${local.name}: ${join}`;
  }
  if (cause === "foreignCluster") return "";
  // Either key will do, but both nodes have to name the same: that of the node with the service,
  // which then needs no restart.
  const isServedThere = state.arbitration.answers.length > 0;
  const isFromHere = holdsAddress(state, true) || (!isServedThere && local.id < peer.id);
  const [from, to] = isFromHere ? [local, peer] : [peer, local];
  const copy = copyCommand(from.name, to.name, ["/etc/lb-cluster/authkey"]);
  return `${copy}; then on ${to.name}: systemctl restart lb-agent`;
}

/** True while the peer sends what this node refuses: its agent runs, and must not be started. */
export function isPeerRefused({ heartbeat, identity }: AgentState): boolean {
  const { name, addresses } = identity.peer;
  return heartbeat.refused.some(
    (one) => addresses.includes(one.from) && describeOfPeer(one, name) !== "",
  );
}

function describeOfPeer({ cause, from, count, versions }: RefusedPackets, peer: string): string {
  const sender = `from ${from} (${peer})`;
  switch (cause) {
    case "wrongKey":
      return `The nodes have different keys: packets with another key come ${sender}`;
    case "foreignCluster":
      return `The nodes are in different clusters: packets of another cluster come ${sender}`;
    case "wrongVersion":
      return `${renderCount(count)} of protocol ${renderOf(versions)} came ${sender}`;
    case "malformed":
      return `${renderCount(count)} in an unknown format came ${sender}`;
    default: // Late and repeated packets are normal.
      return "";
  }
}

/** A sender that is not a node of this cluster says nothing of the peer. */
function describeStranger({ cause, from, count, versions }: RefusedPackets): string {
  const kinds: Readonly<Partial<Record<RefusedPackets["cause"], string>>> = {
    wrongKey: "with another key",
    foreignCluster: "of another cluster",
    wrongVersion: `of protocol ${renderOf(versions)}`,
    malformed: "in an unknown format",
  };
  const kind = kinds[cause];
  if (kind === undefined) return "";
  return `${renderCount(count)} ${kind} came from ${from}, which is not a node of this cluster`;
}

function renderCount(count: number): string {
  return count === 1 ? "1 refused packet" : `${count} refused packets`;
}

function renderOf(versions: RefusedPackets["versions"]): string {
  return versions === undefined ? "unknown" : renderVersions(versions);
}

/**
 * A peer of another release sends several tokens a second. A single header may be forged or
 * damaged, so fewer packets than this prove nothing.
 */
const PACKETS_MIN = 3;

/**
 * Finds the protocol versions of the peer by the number and address of its packets; null: not
 * known.
 */
export function findPeerVersions(
  { peer }: Identity,
  refused: readonly RefusedPackets[],
): ProtocolVersions | null {
  const found = refused.find(
    ({ cause, from, count }) =>
      cause === "wrongVersion" && peer.addresses.includes(from) && count >= PACKETS_MIN,
  );
  return found?.versions ?? null;
}

/** Says which of the two nodes is the older one, and what to do; for the log and for status. */
export function describeVersions(
  { local, peer, release }: Identity,
  { theirs, ours }: { readonly theirs: ProtocolVersions; readonly ours: ProtocolVersions },
): string {
  const isOlderHere = theirs.oldest > ours.newest;
  const [older, newer] = isOlderHere ? [local.name, peer.name] : [peer.name, local.name];
  return (
    `${peer.name} speaks protocol ${renderVersions(theirs)}, this node (release ${release}) ` +
    `${renderVersions(ours)}. They cannot form a cluster. Update lb-cluster on ${older} to the ` +
    `release of ${newer}`
  );
}

/** As people write them: one number, or both ends. */
function renderVersions({ oldest, newest }: ProtocolVersions): string {
  return oldest === newest ? `${oldest}` : `${oldest} to ${newest}`;
}

/** Findings for the lost changes of both nodes, and for the copies that need a decision. */
export function explainSetAside(state: AgentState): readonly Finding[] {
  const { losses, identity } = state;
  return [
    ...losses.here.map((one) => explainLost(one, identity.local.name, true)),
    ...losses.there.map((one) => explainLost(one, identity.peer.name, false)),
    ...losses.open.map((name) =>
      findingOf("set-aside", {
        text: `Configuration ${name} was changed while the nodes were apart, and set aside`,
        lookAt: "lbctl config conflicts",
      }),
    ),
  ];
}

function explainLost(lost: LostChange, node: string, isHere: boolean): Finding {
  const { by, at } = lost;
  const command = shownCommands(lost.command);
  const where = isHere ? "" : `on ${node}: `;
  const what = command === "" ? "a change of the configuration" : `"${command}"`;
  const who = `${by === "" ? "" : ` by ${by}`}${at === "" ? "" : ` at ${at}`}`;
  // A command that was cut, or held a secret, cannot be typed again as it stands.
  const isWhole = command !== "" && !command.endsWith("…") && !command.includes(HIDDEN);
  const again = lost.isReplacing ? "lbctl config conflicts apply" : isWhole ? command : "";
  return findingOf("lost-change", {
    node,
    summary: `lost in a split: ${what}`,
    text: `Not in force: ${what}${who} was set aside after a split`,
    fix: again === "" ? "" : `${where}${again}`,
  });
}

// Resources that run without a monitor: they count as started, whatever becomes of them.

/**
 * One finding for each such resource. Unmanaged resources have their own finding, and the readiness
 * check tests fence devices.
 */
export function explainUnmonitored(
  cib: Cib,
  resources: readonly ResourceStatus[],
): readonly Finding[] {
  const running = resources.filter(({ nodes, isManaged }) => nodes.length > 0 && isManaged);
  const ids = new Set(running.map(({ id }) => withoutNumber(id)));
  return listPrimitives(cib)
    .filter(({ id, agent }) => ids.has(id) && agent.standard !== "stonith")
    .flatMap((primitive) => tell(primitive.id, findMonitoring(cib, primitive)));
}

function tell(id: ResourceId, monitoring: Monitoring): readonly Finding[] {
  if (monitoring === "enabled") return [];
  const isDisabled = monitoring === "disabled";
  const why = isDisabled ? "its monitors are disabled" : "it has no recurring monitor";
  return [
    findingOf("no-monitor", {
      resource: id,
      summary: `not monitored: ${id}`,
      text: `A failure of ${id} would not be noticed: ${why}`,
      fix: isDisabled
        ? `lbctl resource manage ${id} --monitor`
        : `lbctl resource op add ${id} monitor interval=30s`,
    }),
  ];
}

/** Findings for what people have left on servers: stopped edits, and backends in maintenance. */
export function explainNotes(state: AgentState): readonly Finding[] {
  const { identity, cib } = state;
  const types = new Map(listPrimitives(cib).map(({ id, agent }) => [id, agent.type]));
  const hosts = listInspected(state);
  return hosts.flatMap(({ node, known }) =>
    (known?.inspection.resources ?? [])
      .filter(({ resource }) => types.has(resource))
      .flatMap(({ resource, notes = [] }) =>
        notes.flatMap(({ kind: code, text, fix, backends }) => {
          if (code === "edit-refused" || code === "edit-taken-back") {
            return [findingOf(code, { node, resource, text, fix: `on ${node}: ${fix}` })];
          }
          if (code === "renewal-broken" || code === "certificate-pending") {
            const state =
              code === "renewal-broken"
                ? "cannot renew certificates"
                : "has undeployed certificate files";
            const summary = `${node} ${state}`;
            const details = {
              summary,
              text: `${summary}: ${text}`,
              fix: fix && `on ${node}: ${fix}`,
            };
            return [findingOf(code, { node, resource, ...details })];
          }
          if (code === "certificate-notice") {
            const summary = `a certificate on ${node} needs attention`;
            const advice = 'The next "lbctl certificate deploy" ends this warning';
            const details = { summary, text: `${summary}: ${text}. ${advice}` };
            return [findingOf(code, { node, resource, ...details })];
          }
          if (code === "backend-refused") {
            const summary = `${resource} on ${node} refuses to set the state of a backend`;
            const advice = findBuiltInServer(types.get(resource) ?? "")?.backendsAdvice ?? "";
            return [
              findingOf(code, { node, resource, summary, text: `${summary}: ${text}. ${advice}` }),
            ];
          }
          if (code === "backend-down") {
            const agreeing = hosts.filter(
              (host) => host.node === node || hasDown(host.known, resource, backends),
            );
            if (agreeing[0]?.node !== node) return [];
            const nodes = agreeing.map((host) => host.node).join(" and ");
            const summary = `Backends of ${resource} that are down for ${nodes}: ${text}`;
            const whole = `${summary}. To see all: lbctl backend`;
            return [findingOf(code, { node, resource, summary, text: whole })];
          }
          // Both hosts have the same list. A newer release may have more codes.
          const isTold = code === "backend-maintenance" && node === identity.local.name;
          return isTold ? [findingOf(code, { resource, text, fix })] : [];
        }),
      ),
  );
}

/** The backends that the findings `backend-down` name, for programs. */
export function describeDownBackends(state: AgentState): readonly DownBackend[] {
  return listInspected(state).flatMap(({ node, known }) =>
    (known?.inspection.resources ?? []).flatMap(({ resource, notes = [] }) =>
      notes.flatMap(({ backends = [] }) => backends.map((name) => ({ node, resource, name }))),
    ),
  );
}

function listInspected(state: AgentState) {
  const { inspections, identity } = state;
  return [
    { node: identity.local.name, known: inspections.here },
    { node: identity.peer.name, known: hasPeer(state) ? inspections.there : null },
  ];
}

/** True if that host finds the same backends down. */
function hasDown(
  known: AgentState["inspections"]["here"],
  resource: string,
  backends: readonly string[] | undefined,
): boolean {
  const { notes = [] } = known?.inspection.resources.find((one) => one.resource === resource) ?? {};
  return backends !== undefined && notes.some((note) => note.backends?.join() === backends.join());
}
