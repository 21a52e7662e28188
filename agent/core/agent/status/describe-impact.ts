/** What it means for clients that a resource does not run, or has failed. */

import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import {
  type Cib,
  type FailureStatus,
  listStartedNodes,
  type NameValues,
  type ResourceImpact,
  type ResourceStatus,
  readProperty,
  withoutNumber,
} from "../../model/index.ts";
import { planOnce } from "../../scheduler/index.ts";
import { newestRecord } from "../queries/active.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listServices, type Service } from "./describe-serving.ts";

/** A move or a restart that makes no progress for this long is an outage. */
const UNDER_WAY_MS = 15_000;

interface Facts {
  readonly resources: readonly ResourceStatus[];
  readonly failures: readonly FailureStatus[];
  readonly isBusy: boolean;
}

/** The resources, each with its `impact`. */
export function withImpacts(
  state: AgentState,
  facts: Facts,
  now: Instant,
): readonly ResourceStatus[] {
  const { resources } = facts;
  if (!resources.some(isUnwell)) return resources;
  const impacts = new Map<string, ResourceImpact>();
  const judge = openJudge(state, facts, now);
  for (const service of listServices(state, resources)) {
    const isOff = ({ isDisabled }: ResourceStatus): boolean => isDisabled;
    const { address, servers } = service;
    const isOrdered = address?.isDisabled === true || (servers.length > 0 && servers.every(isOff));
    for (const one of listMissing(service, facts.failures)) {
      // A server may be disabled for one address, and missed at another one.
      if (isOrdered && impacts.has(one.id)) continue;
      impacts.set(one.id, isOrdered ? "ordered" : judge(one));
    }
  }
  // A spare address may stay disabled for years, beside a service that needs watching.
  const isServing = resources.some((one) => one.address && !isUnwell(one));
  const impactOf = (one: ResourceStatus): ResourceImpact =>
    isServing && one.address && one.isDisabled ? "none" : (impacts.get(one.id) ?? "none");
  return resources.map((one) => (isUnwell(one) ? { ...one, impact: impactOf(one) } : one));
}

function isUnwell(one: ResourceStatus): boolean {
  return listStartedNodes(one).length === 0 || (one.isFailed && !one.isFailureIgnored);
}

/** The address if it is unwell, and the servers if none of them works. */
function listMissing({ address, servers }: Service, failures: Facts["failures"]) {
  const isDown = (one: ResourceStatus): boolean => {
    const started = listStartedNodes(one);
    const beside = started.filter((node) => address?.nodes.includes(node));
    // The failure of a copy on the standby is no matter for clients.
    const needed = beside.length > 0 ? beside : started;
    return isUnwell(one) && needed.every((node) => lastFailure(failures, one)?.node === node);
  };
  const isUnused = address?.isDisabled === true;
  return [
    ...(address !== null && isUnwell(address) ? [address] : []),
    ...(!isUnused && servers.every(isDown) ? servers : []),
  ];
}

function lastFailure(failures: Facts["failures"], { id }: ResourceStatus) {
  const own = failures.filter(({ resource }) => withoutNumber(resource) === withoutNumber(id));
  return own.toSorted((a, b) => a.atWallMs - b.atWallMs).at(-1);
}

function openJudge(state: AgentState, { resources, failures, isBusy }: Facts, now: Instant) {
  const isAllStopped = readProperty(propertiesOf(state, now), "stop-all-resources");
  let heldBack: ReadonlySet<string> | null = null;
  return (one: ResourceStatus): ResourceImpact => {
    if (isAllStopped || one.isDisabled) return "ordered";
    const failure = lastFailure(failures, one);
    const cannotStart = failure?.operation === "start";
    // The watch ends its outage when the failed server is stopped, and clients are no better off.
    const goesOn = failure !== undefined && wereClientsFailing(state, now);
    if (isBusy && !cannotStart && isProgressing(state, now)) return goesOn ? "outage" : "underWay";
    // After a failed stop or a failed deep check, the server may well answer.
    if (listStartedNodes(one).length > 0 && !cannotStart)
      return failure?.status === OCF_STATUS.notRunning ? "outage" : "unknown";
    if (isBusy || !resources.some(({ isDisabled }) => isDisabled)) return "outage";
    heldBack ??= listRunningIfEnabled(state, now);
    return heldBack.has(withoutNumber(one.id)) ? "ordered" : "outage";
  };
}

function wereClientsFailing({ unserved, servedAgainAt }: AgentState, now: Instant): boolean {
  return unserved !== null || (servedAgainAt !== null && now - servedAgainAt < UNDER_WAY_MS);
}

/** True shortly after an operation, a change of the configuration or a new ring. */
function isProgressing(state: AgentState, now: Instant): boolean {
  // Until the probes and the reports of both nodes are in, everything seems to be stopped.
  if (state.survey !== "done" || state.ring === null || !isMeetingOver(state)) return true;
  const times = [state.localHistory, state.peerHistory]
    .flatMap(({ resources }) => resources)
    .flatMap((one) => newestRecord(one)?.changedAt ?? []);
  const changedAt = state.cib.lastChange.atWallMs - state.wallAheadMs;
  return [...times, state.meeting.beganAt, changedAt].some(
    (at) => Math.abs(now - at) < UNDER_WAY_MS,
  );
}

/** The resources that would run if nothing were disabled. */
function listRunningIfEnabled(state: AgentState, now: Instant): ReadonlySet<string> {
  const input = schedulerInput(state, now);
  const cib = { ...input.cib, resources: input.cib.resources.map(enable) };
  const { after = [] } = planOnce({ ...input, cib });
  return new Set(
    after.flatMap((one) => (one.activeOn.length > 0 ? withoutNumber(one.resource) : [])),
  );
}

function enable(resource: Cib["resources"][number]): Cib["resources"][number] {
  const started = <One extends { readonly meta: NameValues }>(one: One): One => ({
    ...one,
    meta: { ...one.meta, "target-role": "Started" },
  });
  if (resource.kind === "group")
    return started({ ...resource, members: resource.members.map(started) });
  if (resource.kind !== "clone") return started(resource);
  const { child } = resource;
  const inner = child.kind === "group" ? { ...child, members: child.members.map(started) } : child;
  return started({ ...resource, child: started(inner) });
}
