/** Findings about the cluster's own state, most urgent first. */

import { type Instant, OCF_STATUS, sortedText } from "../../../../base/index.ts";
import { decidePresence, explainHold } from "../../arbitration/index.ts";
import { readBoolean, resourcesNamedIn } from "../../configuration/index.ts";
import { findTrouble } from "../../messaging/index.ts";
import {
  type Finding,
  findingOf,
  KEPT_BY,
  type OperationRecord,
  renderRing,
} from "../../model/index.ts";
import { hasPeerAddress } from "../queries/addresses-elsewhere.ts";
import { listDeadNics } from "../queries/dead-nics.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { isPeerUnseen, mustFencePeer } from "../queries/fencing-due.ts";
import { countVotes, hasOtherFiles, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { usesWatchdog, wantsWatchdog } from "../queries/self-fencing.ts";
import { explainUnconfirmed } from "../queries/unconfirmed.ts";
import { explainUnsteadyPeer } from "../queries/unsteady-peer.ts";
import type { AgentState } from "../state/agent-state.ts";
import { explainFailedFencing, explainUnfenceable, lacksFenceDevice } from "./describe-fencing.ts";
import { explainLoss, findPeerFencing } from "./describe-loss.ts";
import { explainPauses } from "./describe-pauses.ts";
import { explainRefused, isPeerRefused } from "./describe-refused.ts";
import { explainResetHold, explainWatchdogs } from "./describe-self-fencing.ts";
import { explainService } from "./describe-service.ts";
import { explainSetAside } from "./describe-set-aside.ts";
import { explainWitness, explainWitnessHold, explainWitnessSpace } from "./describe-witness.ts";

/** Finds the troubles that only the agent's own state shows; empty when all is well. */
export function findTroubles(state: AgentState, now: Instant): readonly Finding[] {
  return [
    ...explainService(state, now),
    ...explainPeer(state, now),
    ...explainQuorum(state, now),
    ...explainWitness(state, now),
    ...explainWitnessSpace(state),
    ...explainWatchdogs(state),
    ...explainDegraded(state),
    ...explainUnsteadyPeer(state),
    ...explainFiles(state),
    ...explainProtection(state, now),
    ...explainUnfenceable(state, now),
    ...explainFailedFencing(state),
    ...explainHeartbeat(state),
    ...explainPauses(state, now),
    ...explainLeftovers(state),
  ];
}

function explainPeer(state: AgentState, now: Instant): readonly Finding[] {
  if (state.ring === null) {
    return [findingOf("no-dc", { text: "the heartbeat process has not reported a ring yet" })];
  }
  if (hasPeer(state)) return explainMeeting(state, now);
  const peer = state.identity.peer.name;
  const { reason } = state.ring;
  const unseen = explainUnseen(state, now);
  const holding = unseen.length > 0 ? null : explainTakeoverHold(state, now);
  const ring = renderRing(state.ring.ring);
  const isFree = reason === "peerUnwell" && decidePresence(state.arbitration) === "offline";
  const freed = isFree ? ", and it no longer holds any address" : "";
  const loss = `node ${peer} ${explainLoss(state)}${freed} (ring ${ring})`;
  const what = `${loss}; ${explainProspect(state)}`;
  const held = holding === null ? "" : `. resources of ${peer} are not taken over: ${holding}`;
  const isDeaf = state.arbitration.peerVoice === "deaf";
  // A node that is heard again is running, even if it said goodbye.
  const hasLeft = reason === "goodbye" && !isPeerRefused(state) && !isDeaf;
  const away = {
    node: peer,
    summary: `offline node: ${peer}`,
    text: `${what}${held}`,
    ...(isServiceSilent(state) ? ({ affects: "service" } as const) : {}),
    ...(hasLeft
      ? { fix: `on ${peer}: lbctl cluster start` }
      : { lookAt: `on ${peer}: ${isDeaf ? "nft list ruleset" : "lbctl status"}` }),
  };
  return [
    ...explainOwnLink(state, now),
    ...unseen,
    findingOf("peer-away", away),
    ...explainLeft(state),
    ...explainRefused(state),
  ];
}

/** True when a lost peer had an address, which no longer answers and is not taken over yet. */
function isServiceSilent(state: AgentState): boolean {
  const { peer, peerVoice, silentProbes } = state.arbitration;
  return peer === "lost" && peerVoice === "silent" && silentProbes > 0 && hasPeerAddress(state);
}

/** Where a lost peer is fenced, one that was never seen is left alone until a person decides. */
function explainUnseen(state: AgentState, now: Instant): readonly Finding[] {
  const mayRun = decidePresence(state.arbitration) === "held" && isPeerUnseen(state);
  if (!mayRun || !mustFencePeer(state) || countVotes(state, now).isWaiting) return [];
  const peer = state.identity.peer.name;
  const text =
    `waiting for node ${peer}, which has not been seen since this node started and may still run ` +
    `resources; "lbctl quorum unblock" fences it and continues`;
  return [findingOf("waits-for-peer", { node: peer, summary: `waiting for node ${peer}`, text })];
}

/** Explains why the resources of a lost peer are not taken over; null: nothing holds that back. */
export function explainTakeoverHold(state: AgentState, now: Instant): string | null {
  if (countVotes(state, now).isWaiting) return null;
  const isToBeFenced = !usesWatchdog(state) && (state.isFencingDue || state.fencing.open !== null);
  if (isToBeFenced || (mustFencePeer(state) && isPeerUnseen(state))) return explainFencing(state);
  return (
    explainWitnessHold(state, now) ??
    explainResetHold(state, now) ??
    explainHold(state.arbitration, now, state.inspections.peerMacs)
  );
}

/**
 * Explains why the resources of a peer that has to be fenced are not taken over; null: it is
 * fenced.
 */
function explainFencing(state: AgentState): string | null {
  const { arbitration, fencing, identity } = state;
  if (decidePresence(arbitration) !== "held") return null;
  const peer = identity.peer.name;
  if (isPeerUnseen(state)) {
    return (
      `${peer} has not been seen since this node started, and may still run them; ` +
      `"lbctl quorum unblock" fences it and continues`
    );
  }
  const { open } = fencing;
  if (open === null) return `${peer} has to be fenced first`;
  if (open.problem === "") return `${peer} is being fenced (${open.method})`;
  const times = open.failedAttempts === 1 ? "once" : `${open.failedAttempts} times`;
  return (
    `${peer} has to be fenced first, but that has failed ${times}: ${open.problem}; ` +
    `if you know that it is off, run "lbctl stonith confirm ${peer}"`
  );
}

/**
 * Says what happens if this node fails too. A silent peer may be alive, and would then take over.
 */
function explainProspect(state: AgentState): string {
  const { ring, identity, arbitration, witness } = state;
  const none = "nothing can take over if this node fails";
  if (arbitration.peerVoice === "deaf") {
    return `${identity.peer.name} is running, and takes over whatever stops answering on this node`;
  }
  if (ring?.reason !== "tokenLost" || findPeerFencing(state) !== null) return none;
  const { peer, config } = identity;
  if (witness !== null) return `${none}, unless ${peer.name} runs and reaches the witness`;
  return (
    `${none}, unless ${peer.name} runs and only the heartbeat (UDP ${config.port}) is blocked: ` +
    "then it would take over as soon as this node's addresses stop answering"
  );
}

function explainLeft({ peerHistory, identity }: AgentState): readonly Finding[] {
  const peer = identity.peer.name;
  return peerHistory.resources
    .filter(({ wasLeftActive }) => wasLeftActive === true)
    .map(({ resource }) =>
      findingOf("left-active", {
        node: peer,
        resource,
        summary: `left active on ${peer}: ${resource}`,
        text:
          `resource ${resource} was left active on ${peer}, unmanaged, and starts nowhere else ` +
          `until ${peer} is back; if you know that it is stopped there, ` +
          `run "lbctl resource refresh ${resource}"`,
      }),
    );
}

/** A host whose cable is out must not blame the other one. */
function explainOwnLink(state: AgentState, now: Instant): readonly Finding[] {
  return listDeadNics(state, now).map(({ nic }) =>
    findingOf("own-link-down", {
      node: state.identity.local.name,
      summary: `own link down: ${nic}`,
      text:
        `this node's own link ${nic} is down: clients cannot reach what is shown as ` +
        `started here, and ${state.identity.peer.name} may have taken it over`,
      lookAt: `ip link show ${nic}`,
    }),
  );
}

function explainMeeting(state: AgentState, now: Instant): readonly Finding[] {
  const { problem } = state.meeting;
  if (isMeetingOver(state)) return explainMessages(state, now);
  if (problem === null) return [];
  const peer = state.identity.peer.name;
  const text = `no agreement with ${peer}, although its tokens arrive: ${problem}`;
  return [findingOf("no-agreement", { summary: `no agreement with ${peer}`, text })];
}

function explainMessages({ channel, identity }: AgentState, now: Instant): readonly Finding[] {
  const trouble = channel === null ? null : findTrouble(channel, now);
  if (trouble === null) return [];
  const between = `between ${identity.local.name} and ${identity.peer.name}`;
  const port = `UDP ${identity.config.port + 1}`;
  const lookAt = "on both hosts: nft list ruleset";
  switch (trouble) {
    case "portBlocked": {
      const summary = `${port} is blocked ${between}`;
      const text = `${summary}, so messages share the port of the tokens; open ${port} both ways`;
      return [findingOf("message-port-blocked", { summary, text, lookAt })];
    }
    case "largePacketsLost": {
      const summary = `large packets are lost ${between}`;
      const text = `${summary}, so changes and moves have to wait; the path needs an MTU of 1280`;
      return [findingOf("messages-lost", { summary, text, lookAt: "on both hosts: lbctl doctor" })];
    }
    case "messagesLost": {
      const text =
        `messages ${between} are lost, although tokens arrive: ` +
        `changes and moves have to wait; open ${port} both ways in the firewalls`;
      return [findingOf("messages-lost", { summary: `no messages ${between}`, text, lookAt })];
    }
  }
}

function explainQuorum(state: AgentState, now: Instant): readonly Finding[] {
  const quorum = countVotes(state, now);
  const peer = state.identity.peer.name;
  if (quorum.isWaiting) {
    const until = quorum.waitsUntilAt;
    const left = until === null ? "" : ` for ${Math.ceil((until - now) / 1000)} s more`;
    return [
      findingOf("waits-for-peer", {
        node: peer,
        summary: `waiting for node ${peer}`,
        text:
          `waiting${left} for node ${peer} before anything is started; ` +
          `"lbctl quorum unblock" starts without it, if you know that ${peer} is off`,
      }),
    ];
  }
  if (quorum.isQuorate) return [];
  const text = `no quorum: 1 vote present, ${quorum.votesNeeded} needed`;
  return [findingOf("no-quorum", { summary: "no quorum", text })];
}

/**
 * Lists degraded resources, such as a balancer whose members are down, with the monitor's reason.
 */
function explainDegraded(state: AgentState): readonly Finding[] {
  return [state.localHistory, state.peerHistory].flatMap(({ node, resources }) =>
    resources.flatMap(({ resource, records }) =>
      records
        .filter(isDegraded)
        .slice(0, 1)
        .map(({ reason }) => {
          const why = reason === "" ? "its monitor says so" : reason;
          return findingOf("degraded-resource", {
            node,
            resource,
            summary: `degraded resource: ${resource} on ${node}`,
            text: `resource ${resource} is degraded on ${node}: ${why}`,
          });
        }),
    ),
  );
}

function isDegraded({ operation, outcome }: OperationRecord): boolean {
  if (operation !== "monitor" || outcome.kind !== "exited") return false;
  return outcome.status === OCF_STATUS.degraded || outcome.status === OCF_STATUS.degradedPromoted;
}

function explainFiles(state: AgentState): readonly Finding[] {
  const peer = state.identity.peer.name;
  const disk =
    state.diskProblem === null
      ? []
      : [
          findingOf("disk-failed", {
            node: state.identity.local.name,
            summary: "configuration not on disk",
            text: `configuration on disk: ${state.diskProblem}`,
            lookAt: `on ${state.identity.local.name}: df -h; dmesg | tail`,
          }),
        ];
  const files = hasOtherFiles(state)
    ? [
        findingOf("other-files", {
          summary: "cluster.yaml differs",
          text:
            `cluster.yaml differs from that of ${peer}: neither node takes over until both ` +
            "agents have been restarted with the same file",
          lookAt: "on both hosts: lbctl cluster config",
        }),
      ]
    : [];
  return [...disk, ...files, ...explainUnconfirmed(state), ...explainSetAside(state)];
}

function explainProtection(state: AgentState, now: Instant): readonly Finding[] {
  const { cib } = state;
  const isStopped = readBoolean(propertiesOf(state, now), "stop-all-resources", false);
  const what = KEPT_BY.stopAll;
  const stopped = isStopped
    ? [
        findingOf("switched-on", {
          summary: what,
          text: `${what}: every resource is kept stopped`,
          fix: "lbctl property set stop-all-resources=false",
        }),
      ]
    : [];
  if (!lacksFenceDevice(state)) return stopped;
  const more = wantsWatchdog(cib)
    ? "; stonith-watchdog-timeout is set, but cluster.yaml names no watchdog: run " +
      '"lbctl stonith watchdog enable" on both hosts'
    : "";
  return [
    ...stopped,
    findingOf("no-fence-device", {
      summary: KEPT_BY.noFenceDevice,
      text:
        "stonith-enabled is true but no fence device exists: nothing is started or taken " +
        `over${more}; create a device with "lbctl stonith create", or turn fencing off`,
      fix: "lbctl property set stonith-enabled=false",
    }),
  ];
}

function explainHeartbeat(state: AgentState): readonly Finding[] {
  const { scheduling, linksUp } = state.heartbeat;
  const realtime =
    scheduling === "" || scheduling === "realtime"
      ? []
      : [
          findingOf("no-realtime", {
            text: `heartbeats run without realtime priority: ${scheduling}`,
          }),
        ];
  const down = hasPeer(state)
    ? linksUp.flatMap((isUp, link) =>
        isUp ? [] : [findingOf("link-down", { text: `link ${link} is down` })],
      )
    : [];
  return [...down, ...realtime];
}

/** Lists the constraints left by `move` or `ban`: they still apply, and are easily forgotten. */
function explainLeftovers({ cib }: AgentState): readonly Finding[] {
  const ids = cib.constraints
    .filter(({ id }) => id.startsWith("cli-prefer-") || id.startsWith("cli-ban-"))
    .flatMap(resourcesNamedIn);
  return sortedText(new Set(ids)).map((id) => {
    const text = `constraints left by move or ban still apply to '${id}'`;
    return findingOf("left-by-command", { resource: id, text, fix: `lbctl resource clear ${id}` });
  });
}
