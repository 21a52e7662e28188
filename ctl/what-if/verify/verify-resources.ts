/** Resources, fencing and properties that are allowed, and dangerous or left over. */

import { parseBoolean } from "../../../agent/core/base/index.ts";
import { findMonitoring, resourcesNamedIn } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  listPrimitives,
  type Primitive,
  type Resource,
  renderResourceAgentName,
} from "../../../agent/core/model/index.ts";
import { canonicalAddress } from "../../../agent/wire/index.ts";
import { errorOf, type Finding, warningOf } from "./finding.ts";

/** Names of the agent that sets an address: one agent has two. */
const ADDRESS_AGENTS: ReadonlySet<string> = new Set(["ocf:heartbeat:IPaddr2", "ocf:lb:IPaddr2"]);

/** Every such matter, in the order of the configuration. */
export function verifyResources(cib: Cib): readonly Finding[] {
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

function isOn(cib: Cib, name: string): boolean {
  return parseBoolean(cib.properties[name] ?? "") === true;
}

function hasFencing({ properties }: Cib): boolean {
  return parseBoolean(properties["stonith-enabled"] ?? "true") !== false;
}

function verifySwitches(cib: Cib): readonly Finding[] {
  const switches = [
    ["maintenance-mode", "nothing is started, stopped or monitored while it is on"],
    ["stop-all-resources", "nothing runs while it is on"],
  ] as const;
  return switches
    .filter(([name]) => isOn(cib, name))
    .map(([name, expected]) =>
      warningOf("switched-on", { path: `property "${name}"`, found: "true", expected }),
    );
}

function verifyFencing(cib: Cib): readonly Finding[] {
  const devices = listPrimitives(cib).filter(({ agent }) => agent.standard === "stonith");
  const isFencing = hasFencing(cib);
  const hasAny = devices.length > 0 || isOn(cib, "have-watchdog");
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
  const fencing = listPrimitives(cib).flatMap((primitive) =>
    primitive.operations
      .filter(({ options }) => options["on-fail"] === "fence")
      .map((operation) => ({ primitive, operation })),
  );
  return fencing.map(({ primitive, operation }) =>
    errorOf("fence-without-fencing", {
      path: `resource "${primitive.id}" operation ${operation.name}`,
      found: "on-fail is fence",
      expected: "needs stonith-enabled=true and a fence device; without them use another on-fail",
    }),
  );
}

function verifyMonitor(cib: Cib, primitive: Primitive): readonly Finding[] {
  if (findMonitoring(cib, primitive) === "enabled") return [];
  const expected = "has no recurring monitor, so a failure is not noticed until it is stopped";
  return [warningOf("no-monitor", { path: `resource "${primitive.id}"`, expected })];
}

/** Two resources with one address would each take the other's for their own. */
function verifyAddresses(primitives: readonly Primitive[]): readonly Finding[] {
  const addressed = primitives.filter(
    ({ agent, parameters }) =>
      ADDRESS_AGENTS.has(renderResourceAgentName(agent)) && (parameters["ip"] ?? "") !== "",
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
 * The option counts for a clone or a group as a whole. On a member alone, as some guides have it,
 * an agent of node health is stopped where it finds the node unfit, and the node then stays unfit.
 */
function verifyUnhealthy(resource: Resource): readonly Finding[] {
  const name = "allow-unhealthy-nodes";
  const allows = ({ meta }: Resource): boolean => parseBoolean(meta[name] ?? "") === true;
  if (resource.kind === "primitive" || allows(resource)) return [];
  const children = resource.kind === "group" ? resource.members : [resource.child];
  const inner = children.flatMap((child) => (child.kind === "group" ? child.members : []));
  const { kind, id: whole } = resource;
  const remedy = `"lbctl resource meta ${whole} ${name}=true"`;
  const expected = `has no effect inside ${kind} ${whole}; set it there: ${remedy}`;
  return [...children, ...inner].filter(allows).map(({ id }) => {
    return warningOf("option-of-member", { path: `resource "${id}"`, found: name, expected });
  });
}

function verifyLeftovers({ constraints }: Cib): readonly Finding[] {
  return constraints
    .filter(({ id }) => id.startsWith("cli-prefer-") || id.startsWith("cli-ban-"))
    .map((constraint) => {
      const command = `"lbctl resource clear ${resourcesNamedIn(constraint).join(" ")}"`;
      const expected = `was left by a move or ban, and stays until ${command}`;
      return warningOf("left-by-command", { path: `constraint ${constraint.id}`, expected });
    });
}
