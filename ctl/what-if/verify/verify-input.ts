/** Everything that is wrong or dangerous in a configuration. */
import {
  checkCib,
  findMonitoring,
  readBoolean,
  resourcesNamedIn,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  listPrimitives,
  type Primitive,
  type Problem,
  type Resource,
  type SchedulerInput,
  sortFindings,
  withContents,
} from "../../../agent/core/model/index.ts";
import { canonicalAddress, isAddressName } from "../../../base/index.ts";
import { errorOf, type PlacedFinding, warningOf } from "./finding.ts";
import { verifyColocations, verifyPlacement } from "./verify-placement.ts";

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
    .filter(([name]) => readBoolean(cib.properties, name, false))
    .map(([name, expected]) =>
      warningOf("switched-on", { path: `property "${name}"`, found: "true", expected }),
    );
}

function verifyFencing(cib: Cib): readonly PlacedFinding[] {
  const devices = listPrimitives(cib).filter(({ agent }) => agent.standard === "stonith");
  const isFencing = readBoolean(cib.properties, "stonith-enabled", true);
  const hasAny = devices.length > 0 || readBoolean(cib.properties, "have-watchdog", false);
  if (isFencing && !hasAny && cib.resources.length > 0) {
    return [
      errorOf("no-fence-device", {
        path: 'property "stonith-enabled"',
        found: cib.properties["stonith-enabled"] ?? "true (the default)",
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
