/** Everything that is wrong or dangerous in a configuration. */
import {
  checkCib,
  findMonitoring,
  listPings,
  mapValues,
  readBoolean,
  resourcesNamedIn,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibNode,
  emptyHistory,
  type Finding,
  INFINITY_SCORE,
  listPrimitives,
  makeFinding,
  type Primitive,
  type Problem,
  primitivesOf,
  type Resource,
  type ResourceId,
  type ResourceSet,
  readProperty,
  readPropertyText,
  renderProblem,
  type SchedulerInput,
  sortFindings,
  type Transition,
  withContents,
} from "../../../agent/core/model/index.ts";
import { canonicalAddress, isAddressName } from "../../../base/index.ts";
import { hasWork, runSteps, STEPS_MAX } from "../run-steps.ts";

/**
 * All findings without duplicates: errors first, then warnings, each in the order of the
 * configuration. `known`: problems that were found earlier, such as by an import.
 */
export function verifyInput(
  input: SchedulerInput,
  known: readonly Problem[] = [],
): readonly PlacedFinding[] {
  const { cib } = input;
  const nodes = input.nodes.map(({ name }) => name);
  const refused = [...known, ...checkCib(cib, nodes)].map((problem) =>
    errorOf(problem.code, problem),
  );
  const findings = [
    ...refused,
    ...verifyColocations(cib),
    ...verifyResources(cib),
    // The scheduler needs a valid configuration.
    ...(refused.length === 0 ? verifyPlacement(input) : []),
  ];
  const keyOf = ({ code, path, found, expected }: Problem) =>
    JSON.stringify([code, path, found, expected]);
  return sortFindings([...new Map(findings.map((one) => [keyOf(one), one])).values()]);
}

function verifyResources(cib: Cib): readonly PlacedFinding[] {
  const primitives = listPrimitives(cib).filter(({ agent }) => agent.standard !== "stonith");
  return [
    ...verifySwitches(cib),
    ...verifyFencing(cib),
    ...primitives.flatMap((primitive) => verifyMonitor(cib, primitive)),
    ...verifyAddresses(primitives),
    ...cib.resources.flatMap(verifyUnhealthy),
    ...verifyLeftovers(cib),
  ];
}

function verifySwitches(cib: Cib): readonly PlacedFinding[] {
  const switches = [
    ["maintenance-mode", "nothing is started, stopped or monitored while it is on"],
    ["stop-all-resources", "nothing runs while it is on"],
  ] as const;
  return switches
    .filter(([name]) => readProperty(cib.properties, name))
    .map(([name, expected]) =>
      warningOf("switched-on", { path: `property "${name}"`, found: "true", expected }),
    );
}

function verifyFencing(cib: Cib): readonly PlacedFinding[] {
  const devices = listPrimitives(cib).filter(({ agent }) => agent.standard === "stonith");
  const isFencing = readProperty(cib.properties, "stonith-enabled");
  const hasAny = devices.length > 0 || readProperty(cib.properties, "have-watchdog");
  if (isFencing && !hasAny && cib.resources.length > 0) {
    return [
      errorOf("no-fence-device", {
        path: 'property "stonith-enabled"',
        found: readPropertyText(cib.properties, "stonith-enabled") ?? "true (the default)",
        expected:
          "needs a fence device (lbctl stonith create), or a watchdog on both hosts (lbctl " +
          "stonith watchdog enable); without one nothing starts, unless it is false",
      }),
    ];
  }
  if (isFencing) return [];
  const expected =
    "needs stonith-enabled=true and a fence device; without them use another on-fail";
  return listPrimitives(cib).flatMap(({ id, operations }) =>
    operations
      .filter(({ options }) => options["on-fail"] === "fence")
      .map(({ name }) => {
        const path = `resource "${id}" operation ${name}`;
        return errorOf("fence-without-fencing", { path, found: "on-fail is fence", expected });
      }),
  );
}

function verifyMonitor(cib: Cib, primitive: Primitive): readonly PlacedFinding[] {
  if (findMonitoring(cib, primitive) === "enabled") return [];
  const expected = "has no recurring monitor, so a failure is not noticed until it is stopped";
  return [warningOf("no-monitor", { path: `resource "${primitive.id}"`, expected })];
}

/** Two resources with the same address would each treat the other's address as their own. */
function verifyAddresses(primitives: readonly Primitive[]): readonly PlacedFinding[] {
  const addressed = primitives.filter(
    ({ agent, parameters }) => isAddressName(agent.type) && (parameters["ip"] ?? "") !== "",
  );
  return addressed.flatMap((primitive, index) => {
    const ip = primitive.parameters["ip"] ?? "";
    const isSame = ({ parameters }: Primitive): boolean =>
      canonicalAddress(parameters["ip"] ?? "") === canonicalAddress(ip);
    const owner = addressed.slice(0, index).find(isSame);
    if (owner === undefined) return [];
    const expected = `is already the address of resource "${owner.id}"`;
    return [
      errorOf("same-address", { path: `resource "${primitive.id}"`, found: `ip ${ip}`, expected }),
    ];
  });
}

/**
 * `allow-unhealthy-nodes` works only on a whole clone or group. Some guides set it on a member.
 * Then a health agent is stopped on the node that it finds unhealthy, and the node never recovers.
 */
function verifyUnhealthy(resource: Resource): readonly PlacedFinding[] {
  const name = "allow-unhealthy-nodes";
  const allows = ({ meta }: Resource): boolean => readBoolean(meta, name, false);
  if (resource.kind === "primitive" || allows(resource)) return [];
  const { kind, id: whole } = resource;
  const remedy = `"lbctl resource meta ${whole} ${name}=true"`;
  const expected = `has no effect inside ${kind} ${whole}; set it there: ${remedy}`;
  return withContents(resource)
    .filter(allows)
    .map(({ id }) =>
      warningOf("option-of-member", { path: `resource "${id}"`, found: name, expected }),
    );
}

function verifyLeftovers({ constraints }: Cib): readonly PlacedFinding[] {
  return constraints
    .filter(({ id }) => id.startsWith("cli-prefer-") || id.startsWith("cli-ban-"))
    .map((constraint) => {
      const command = `"lbctl resource clear ${resourcesNamedIn(constraint).join(" ")}"`;
      const expected = `was left by a move or ban, and stays until ${command}`;
      return warningOf("left-by-command", { path: `constraint ${constraint.id}`, expected });
    });
}

// Checks that the configuration can work at all, by scheduling it under ideal conditions.

/**
 * Resources that could run nowhere even if both nodes were there and nothing had ever failed,
 * orders that wait for each other, and plans without an end.
 */
function verifyPlacement(input: SchedulerInput): readonly PlacedFinding[] {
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
  return decisions.flatMap(({ resource, from, why = [] }) => {
    if (resource === null || from !== null || !stopped.has(resource) || seen.has(resource))
      return [];
    seen.add(resource);
    const expected = `cannot run on any node, even if all is well: ${why.join("; ")}`;
    return [warningOf("runs-nowhere", { path: `resource "${resource}"`, expected })];
  });
}

function restless({ decisions }: Transition): PlacedFinding {
  const moved = decisions.filter(({ what }) => what !== "leave").map(({ resource }) => resource);
  const names = [...new Set(moved)].filter((name) => name !== null).join(", ");
  const expected = `never become stable: after ${STEPS_MAX} plans there is still something to do`;
  return errorOf("no-rest", { path: `resources ${names}`, expected });
}

/** Two resources that must run together, or apart. `by` names the constraint or group. */
interface Bond {
  readonly one: ResourceId;
  readonly other: ResourceId;
  readonly by: string;
}

/** One finding for each pair that must run apart but is bound together, directly or indirectly. */
function verifyColocations(cib: Cib): readonly PlacedFinding[] {
  const bonds = listBonds(cib);
  return bonds.apart.flatMap(({ one, other, by }) => {
    const chain = findChain(bonds.together, one, other);
    if (chain === null) return [];
    const demands = [...new Set(chain.map((bond) => bond.by))].join(", ");
    const expected = `impossible: ${one} and ${other} have to run together (${demands})`;
    const found = `keeps ${one} apart from ${other}`;
    return [errorOf("colocation-contradiction", { path: by, found, expected })];
  });
}

function listBonds(cib: Cib): Record<"together" | "apart", readonly Bond[]> {
  const together: Bond[] = [];
  const apart: Bond[] = [];
  const add = (one: ResourceId, other: ResourceId, score: number, by: string) => {
    // A cloned resource runs on several nodes, so it can be beside both resources.
    if (isCloned(cib, one) || isCloned(cib, other)) return;
    if (score >= INFINITY_SCORE) together.push({ one, other, by });
    if (score <= -INFINITY_SCORE) apart.push({ one, other, by });
  };
  for (const constraint of cib.constraints) {
    const by = `constraint ${constraint.id}`;
    if (constraint.kind === "colocation") {
      const { resource, withResource, score, role, withRole, nodeAttribute } = constraint;
      const isPlain = role === undefined && withRole === undefined && nodeAttribute === undefined;
      if (isPlain) add(resource, withResource, score, by);
    }
    if (constraint.kind !== "colocationSets" || constraint.nodeAttribute !== undefined) continue;
    for (const set of constraint.sets) {
      if (set.role !== null || !set.isSequential) continue;
      for (const [one, other] of neighbours(set)) {
        add(one, other, set.score ?? constraint.score, by);
      }
    }
  }
  for (const resource of cib.resources) {
    if (resource.kind !== "group") continue;
    for (const { id } of primitivesOf(resource)) {
      together.push({ one: id, other: resource.id, by: `group ${resource.id}` });
    }
  }
  return { together, apart };
}

function neighbours({ resources }: ResourceSet): readonly (readonly [ResourceId, ResourceId])[] {
  return resources.slice(1).flatMap((resource, index) => {
    const before = resources[index];
    return before === undefined ? [] : [[before, resource] as const];
  });
}

function isCloned(cib: Cib, id: ResourceId): boolean {
  const top = cib.resources.find((each) => withContents(each).some((inner) => inner.id === id));
  return top?.kind === "clone";
}

/** The bonds that lead from one resource to another; null: they are not bound. */
function findChain(
  bonds: readonly Bond[],
  from: ResourceId,
  to: ResourceId,
): readonly Bond[] | null {
  const reached = new Map<ResourceId, readonly Bond[]>([[from, []]]);
  // Breadth first: the loop also visits the entries that it adds.
  for (const [id, chain] of reached) {
    if (id === to) return chain;
    for (const bond of bonds) {
      const next = bond.one === id ? bond.other : bond.other === id ? bond.one : null;
      if (next === null || reached.has(next)) continue;
      reached.set(next, [...chain, bond]);
    }
  }
  return null;
}

/** A finding with its place in the configuration, in the terms of a refused change. */
export type PlacedFinding = Finding & Problem;

type Place = Pick<Problem, "path" | "expected"> & Partial<Problem>;

/** Something that cannot work as it is written. */
function errorOf(code: string, place: Place): PlacedFinding {
  return { ...warningOf(code, place), severity: "blocks", affects: "service" };
}

/** Something that works, and is dangerous or left over. */
export function warningOf(code: string, { path, found = "", expected }: Place): PlacedFinding {
  const problem = { code, path, found, expected };
  return { ...makeFinding(code, "failover", { text: renderProblem(problem) }), ...problem };
}
