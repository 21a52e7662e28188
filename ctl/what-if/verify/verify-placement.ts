/** Checks that the configuration can work at all, by scheduling it under ideal conditions. */
import { mapValues, readBoolean } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibNode,
  emptyHistory,
  listPrimitives,
  primitivesOf,
  type ResourceId,
  type SchedulerInput,
  type Transition,
} from "../../../agent/core/model/index.ts";
import { listPings } from "../explain/list-pings.ts";
import { hasWork, runSteps, STEPS_MAX } from "../run-steps.ts";
import { errorOf, type PlacedFinding, warningOf } from "./finding.ts";

/**
 * Resources that could run nowhere even if both nodes were there and nothing had ever failed,
 * orders that wait for each other, and plans without an end.
 */
export function verifyPlacement(input: SchedulerInput): readonly PlacedFinding[] {
  const ideal = idealInput(input);
  const { steps, next } = runSteps(ideal, { stepsMax: STEPS_MAX });
  const [first] = steps;
  return [
    ...(first === undefined ? [] : findLoops(first.transition)),
    ...findHomeless(next),
    ...(hasWork(next) ? [restless(next)] : []),
  ];
}

/**
 * The input under ideal conditions: all nodes are online, healthy and in service, all pinged hosts
 * answer, and every resource is enabled, managed and without history. Other attributes stay.
 */
function idealInput(input: SchedulerInput): SchedulerInput {
  const served = ({ attributes, ...node }: CibNode): CibNode => {
    const { standby: _, maintenance: __, ...rest } = attributes;
    return { ...node, attributes: rest };
  };
  const { "maintenance-mode": _, "stop-all-resources": __, ...properties } = input.cib.properties;
  // Without a score nothing is promoted, and agents set theirs only once they run.
  const scores = Object.fromEntries(listPromotable(input).map((id) => [`master-${id}`, "1"]));
  const reached = Object.fromEntries(
    listPings(input.cib).map(({ attribute, valueMax }) => [attribute, String(valueMax)]),
  );
  const hasMembership = input.nodes.some(({ isMember }) => isMember !== undefined);
  return {
    ...input,
    cib: {
      ...startable(input.cib),
      // Fencing without a device is a finding of its own, and would stop everything here.
      properties: hasDevice(input) ? properties : { ...properties, "stonith-enabled": "false" },
      nodes: input.cib.nodes.map(served),
    },
    nodes: input.nodes.map(({ name }) => ({
      name,
      presence: "online",
      ...(hasMembership ? { isMember: true } : {}),
    })),
    histories: input.nodes.map(({ name }) => {
      const known = input.histories.find(({ node }) => node === name)?.attributes ?? {};
      const { standby: ___, maintenance: ____, shutdown: _____, ...rest } = known;
      const lasting = Object.entries(rest).filter(([each]) => !each.startsWith("#health"));
      const attributes = { ...scores, ...Object.fromEntries(lasting), ...reached };
      return { ...emptyHistory(name), attributes };
    }),
    isQuorate: true,
  };
}

/** Enables and manages every resource, so that one stopped on purpose does not block others. */
function startable(cib: Cib): Cib {
  return mapValues(cib, (values, { noun }) => {
    if (noun !== "meta attribute") return values;
    const { "is-managed": _, maintenance: __, "target-role": role, ...rest } = values;
    if (role === undefined || role.toLowerCase() === "stopped") return rest;
    return { ...rest, "target-role": role };
  });
}

function listPromotable({ cib }: SchedulerInput): readonly ResourceId[] {
  return cib.resources
    .filter(({ kind, meta }) => kind === "clone" && readBoolean(meta, "promotable", false))
    .flatMap((clone) => primitivesOf(clone).map(({ id }) => id));
}

function hasDevice({ cib }: SchedulerInput): boolean {
  return listPrimitives(cib).some(({ agent }) => agent.standard === "stonith");
}

function findLoops({ decisions }: Transition): readonly PlacedFinding[] {
  return decisions
    .filter(({ what, resource, from }) => what === "leave" && resource === null && from === null)
    .map(({ reason }) => errorOf("order-cycle", { path: "orders", expected: reason }));
}

/** Warns of enabled, managed resources that run nowhere. Surplus clone instances do not count. */
function findHomeless({ decisions, states }: Transition): readonly PlacedFinding[] {
  const stopped = new Set(
    states
      .filter(
        ({ activeOn, isDisabled, isManaged }) => activeOn.length === 0 && !isDisabled && isManaged,
      )
      .map(({ resource }) => resource),
  );
  const seen = new Set<string>();
  return decisions.flatMap(({ resource, from, reason }) => {
    if (resource === null || from !== null || !stopped.has(resource) || seen.has(resource))
      return [];
    seen.add(resource);
    const at = reason.indexOf(": ");
    const why = at < 0 ? reason : reason.slice(at + 2);
    const expected = `cannot run on any node, even if all is well: ${why}`;
    return [warningOf("runs-nowhere", { path: `resource "${resource}"`, expected })];
  });
}

function restless({ decisions }: Transition): PlacedFinding {
  const moved = decisions.filter(({ what }) => what !== "leave").map(({ resource }) => resource);
  const names = [...new Set(moved)].filter((name) => name !== null).join(", ");
  const expected = `never become stable: after ${STEPS_MAX} plans there is still something to do`;
  return errorOf("no-rest", { path: `resources ${names}`, expected });
}
