/**
 * Decides which probes a node sends and when, and what their results mean. Probes are rare while
 * all is well. A burst follows a sign in the traffic or a suspicion of either node, and ends.
 *
 * This machine runs beside the agent's own, which hears only of changes:
 * docs/develop/watch-and-rating.md#would-a-move-help.
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { ClientReport, WatchFocus } from "../model/index.ts";
import { isOnDemand, listTroubledPages, withdrawUnwanted } from "./allowed-requests.ts";
import { classifyAnswers } from "./classify-answers.ts";
import type { Count, PortCount } from "./client-meters.ts";
import { followServers, withoutReopened } from "./closed-ports.ts";
import { addProxied } from "./failing-clients.ts";
import { inheritParts } from "./failing-parts.ts";
import type { Probe, ProbeContext } from "./plan-probes.ts";
import { judgeOpen, noteReply, tell } from "./probe-replies.ts";
import { countMs, sendDue } from "./probe-schedule.ts";
import { change, type Prober, type ProberStep, type Reply, withTurn } from "./prober-state.ts";
import { plan } from "./replan-probes.ts";
import { judgeCounts, openFacts, report, reportPages } from "./report-clients.ts";
import { isConfigured } from "./server-parts.ts";
import { UNANSWERED } from "./thresholds.ts";
import { addPorts, addSample, judgePortAt, startTraffic, type TrafficSample } from "./traffic.ts";

/** A beat that comes this much too late shows that this process stood still. */
export const STOOD_STILL_MS = 250;

type Server = TrafficSample["servers"][number];

/** Things that happen to the prober. */
export type ProberEvent =
  | { readonly kind: "planned"; readonly context: ProbeContext }
  | { readonly kind: "focused"; readonly focus: WatchFocus }
  /** `peer`: its last report of clients, if that is recent. */
  | { readonly kind: "beat"; readonly peer: ClientReport | null }
  | { readonly kind: "sampled"; readonly sample: TrafficSample }
  | { readonly kind: "counted"; readonly ports: readonly PortCount[] }
  /** `reply` null: nothing is known. */
  | { readonly kind: "replied"; readonly id: number; readonly reply: Reply | null };

/** Takes in one event. */
export function stepProber(prober: Prober, event: ProberEvent, now: Instant): ProberStep {
  const step = { prober, orders: [], answers: [] };
  switch (event.kind) {
    case "planned": {
      const contexts = { before: prober.context, next: event.context };
      const closedPorts = followServers(prober.closedPorts, contexts, now);
      const isPeerBack = !hasPeer(prober.context) && hasPeer(event.context);
      const peerBackAt = isPeerBack ? now : prober.peerBackAt;
      const changed = change(step, { context: event.context, closedPorts, peerBackAt });
      return plan(changed, prober.otherPorts, now);
    }
    case "focused":
      return sendDue(change(step, { focus: event.focus }), now);
    case "beat": {
      const judged = judgeOpen(followAddress(withdrawUnwanted(step), event.peer, now), now);
      // While clients are counted, the sample that follows each beat has the news of them.
      return sendDue(prober.traffic && judged.prober.traffic ? judged : report(judged, now), now);
    }
    case "sampled":
      return sendDue(report(noteSample(step, event.sample, now), now), now);
    case "counted":
      return notePorts(step, event.ports, now);
    case "replied":
      return reportPages(noteReply(step, event, now), now);
  }
}

function hasPeer(context: Prober["context"]): boolean {
  return context?.addresses.some(({ peerIp }) => peerIp !== "") === true;
}

/** Clients are counted where an address is. The peer tells what to expect of them. */
function followAddress(step: ProberStep, peer: ClientReport | null, now: Instant): ProberStep {
  const { context, traffic: before, otherPorts, closedPorts, beatDueAt } = step.prober;
  const isHolder = context?.addresses.some(({ holder }) => holder === "here") === true;
  const traffic = isHolder ? (before ?? startTraffic(peer, now)) : null;
  const isLate = beatDueAt !== null && now - beatDueAt > STOOD_STILL_MS;
  const noted = change(step, { traffic, ...(isLate && { stoodStillAt: now }) });
  const ports = [...(traffic?.otherPorts ?? []), ...(peer?.otherPorts ?? [])].filter(({ port }) =>
    closedPorts.every((one) => one.port !== port),
  );
  const isSame = ports.length + otherPorts.length === 0;
  const next = isSame || isSameContent(ports, otherPorts) ? noted : plan(noted, ports, now);
  if (traffic !== null && before !== null) return next;
  const { failingParts = [], unreached = [] } = (traffic && peer) ?? {};
  const failing = inheritParts(failingParts, openFacts(next.prober), now);
  const reach = { ...next.prober.reach, unreached };
  return judgeCounts(change(next, { failing, reach, troubledPages: [], proxied: [] }), now);
}

function noteSample(step: ProberStep, sample: TrafficSample, now: Instant): ProberStep {
  const { traffic, turns, context } = step.prober;
  if (traffic === null || context === null) return step;
  const all = [...turns.values()];
  const isExplained = all.some(({ told }) => told?.impact === "most" || told?.impact === "unknown");
  const seeksPorts = context.known.length < Math.max(1, context.servers.length);
  const servers = sample.servers.map((server) => classifyAnswers(step.prober, server));
  const next = addSample(traffic, { ...sample, servers }, { now, isExplained, seeksPorts });
  const used = all.filter(({ probe: { subject, parts }, isUsed }) => {
    const own = servers.find(({ resource }) => resource === subject.resource);
    return !isUsed && own?.parts.some((one) => one.isPathServed && parts?.includes(one.name));
  });
  const noted = used.reduce((one, turn) => {
    const hasServed = isOnDemand(turn.probe) && !turn.probe.sharesCounts;
    return withTurn(one, { ...turn, isUsed: true, wasUsed: true, hasServed });
  }, step);
  const proxied = servers.map((server) => {
    const known = step.prober.proxied.find(({ resource }) => resource === server.resource);
    return addProxied(known, withoutSkipped(step.prober, server), now);
  });
  const answered = sample.servers.reduce(addAnswers, step.prober.answered);
  const judged = judgeCounts(change(noted, { traffic: next, proxied, answered }), now);
  return change(judged, { troubledPages: listTroubledPages(judged.prober) });
}

function withoutSkipped({ context }: Prober, server: Server): Server {
  if (!context?.skipped[0]) return server;
  const parts = server.parts.filter(({ name }) => isConfigured(context, server.resource, name));
  return { ...server, parts };
}

/** People are shown every answer as it was logged, also an error that proves nothing. */
function addAnswers(total: Count, { good, bad, parts }: Server): Count {
  const unproven = parts.reduce((sum, part) => sum + (part.unproven ?? 0), 0);
  return { good: total.good + good, bad: total.bad + bad + unproven };
}

function notePorts(step: ProberStep, ports: readonly PortCount[], now: Instant): ProberStep {
  const { traffic: before, turns } = step.prober;
  if (before === null || countMs(step.prober, now) === null) return step;
  const traffic = addPorts(before, ports, { now, probes: listProbes(turns) });
  const readings = { before: before.ports, next: traffic.ports };
  const closedPorts = withoutReopened(step.prober.closedPorts, readings);
  return [...turns.values()].reduce(
    (next, turn) => {
      const { kind, name: ip, port, resource } = turn.probe.subject;
      if (kind !== "clients") return next;
      const judged = judgePortAt(traffic, { ip, port }, resource);
      // Clients that are shut out for long are no longer missed.
      const outcome =
        judged === "unanswered" && turn.told?.outcome === "dropped" ? "dropped" : judged;
      const askedAt = outcome === "dropped" ? now - UNANSWERED.overMs : now;
      return tell(next, turn, { outcome, askedAt }, now);
    },
    change(step, { traffic, closedPorts }),
  );
}

function listProbes(turns: Prober["turns"]): readonly Probe[] {
  return [...turns.values()].map(({ probe }) => probe);
}
