/** The mechanisms that the configuration relies on, and what the self-tests say of them. */
import {
  findNamedPath,
  type Instant,
  isMechanism,
  type Mechanism,
  type MechanismResult,
} from "../../../../base/index.ts";
import {
  isBuiltInAddressAgent,
  type NodeName,
  type Primitive,
  readProperty,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listAddresses } from "./addresses-elsewhere.ts";
import { propertiesOf, viewOf } from "./effective-values.ts";

/** The mechanisms that keep open connections in a planned move. */
export const DRAIN_NEEDS: readonly Mechanism[] = ["handover", "tunnel"];

/** A result, and the node that reported it. */
export type NodeResult = MechanismResult & { readonly node: NodeName };

/** The mechanisms to test; none while the cluster has no address. */
export function listNeededMechanisms(state: AgentState, now: Instant): readonly Mechanism[] {
  const addresses = listAddresses(viewOf(state, now)).filter(({ agent }) =>
    isBuiltInAddressAgent(agent),
  );
  if (addresses.length === 0) return [];
  const properties = propertiesOf(state, now);
  const needed = new Set<Mechanism>(["lease", "ping", ...addresses.flatMap(listNeeds)]);
  if (readProperty(properties, "hold-connections")) needed.add("hold");
  if (readProperty(properties, "reset-connections")) needed.add("reset").add("close-sockets");
  if (readProperty(properties, "service-watch") !== "off") needed.add("watch");
  return [...needed, "time-limit", "low-priority", "lock"];
}

function listNeeds({ parameters }: Primitive): readonly Mechanism[] {
  const path = findNamedPath(parameters) ?? "segment";
  if (path === "probe") return parameters["probe_port"] ? ["probe-port"] : [];
  if (path !== "segment") return ["handover", "tunnel"];
  if (parameters["nic"] === "lo") return [];
  return ["handover", "notices", parameters["ip"]?.includes(":") ? "announce-ndp" : "announce-arp"];
}

/** The last results of both nodes. */
export function listSelfTests({ inspections, identity }: AgentState): readonly NodeResult[] {
  const hosts = [
    { node: identity.local.name, known: inspections.here },
    { node: identity.peer.name, known: inspections.there },
  ];
  return hosts.flatMap(({ node, known }) =>
    (known?.inspection.host?.selfTest ?? []).flatMap((one) =>
      isMechanism(one.mechanism) ? { ...one, node } : [],
    ),
  );
}

/** The failures of these mechanisms on either node. */
export function listFailed(
  state: AgentState,
  mechanisms: readonly Mechanism[],
): readonly NodeResult[] {
  return listSelfTests(state).filter(
    ({ mechanism, outcome }) => outcome === "fails" && mechanisms.includes(mechanism),
  );
}
