/** The parameters that say how clients find the address. */
import { findNamedPath, PATH_NAMES, PATHS, type PathName } from "../../../base/index.ts";
import {
  describeParameter,
  type ResourceAgentContext,
  type ResourceAgentParameter,
  textParameter,
} from "../../contract.ts";
import { readInteger } from "../../server-process/read-parameters.ts";

const SOCKET_DEFAULT = "/run/frr/bgpd.vty";

/** The path of an address. `isOwn` false: another resource, or nothing, attracts its clients. */
export interface PathSettings {
  readonly name: PathName;
  readonly isOwn: boolean;
  readonly settleMs: number;
  readonly probePort: number;
  readonly bgpSocket: string;
  readonly assignCommand: string;
  readonly ownerCommand: string;
}

/** Parameters that only one kind of path has. */
const OF_PATH: Readonly<Record<string, PathName>> = {
  probe_port: "probe",
  bgp_socket: "routed",
  assign_command: "api",
  owner_command: "api",
};

export const PATH_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("network", "How clients find the host with the address", {
    defaultValue: "segment",
    longDescription:
      "segment: by ARP or NDP. probe: by a balancer's health probe. routed: FRR announces the " +
      "address. api: a provider moves it. Beside an agent of a cloud, the default is that agent's.",
  }),
  describeParameter("settle_time", "Seconds that the network takes to follow", {
    type: "integer",
    longDescription:
      "A planned move waits this long. By default 10 for probe (the balancer's interval times " +
      "its threshold), 1 for routed and 2 for api.",
  }),
  describeParameter("probe_port", "Port of the balancer's health probe", {
    type: "integer",
    isUnique: true,
    longDescription:
      "With network=probe: open, and answering HTTP, while this host has the address.",
  }),
  describeParameter("bgp_socket", "Socket of FRR's bgpd", {
    defaultValue: SOCKET_DEFAULT,
    longDescription: "With network=routed: the agent reads sessions and routes there.",
  }),
  describeParameter("assign_command", "Command that moves the address to this host", {
    longDescription: "A line for /bin/sh, which gets LB_IP and LB_NODE. Implies network=api.",
  }),
  describeParameter("owner_command", "Command that prints the node that has the address", {
    longDescription:
      "Prints the value of LB_NODE if the address is here, and anything else " +
      "if it is not. Any status but 0 means that this is not known.",
  }),
];

/** Reads them, and adds what is wrong with them to `problems`. */
export function readPathSettings(
  context: Pick<ResourceAgentContext, "parameters" | "network">,
  problems: string[],
): PathSettings {
  const reading = { context, problems };
  const text = (name: string) => textParameter(context, name);
  const named = findNamedPath(context.parameters);
  const name = named ?? context.network?.().implied ?? "segment";
  if (named === null && text("network") !== null) {
    problems.push(`network "${text("network")}": expected one of ${PATH_NAMES.join(", ")}`);
  }
  for (const [one, path] of Object.entries(OF_PATH)) {
    if (text(one) !== null && path !== named)
      problems.push(`${one}: expected only with network=${path}`);
  }
  const [assignCommand, ownerCommand] = [text("assign_command"), text("owner_command")];
  if ((assignCommand === null) !== (ownerCommand === null)) {
    problems.push("assign_command and owner_command: only one is given, expected both");
  }
  const probePort = readInteger(reading, "probe_port", { min: 1, max: 65_535 });
  const settleS = readInteger(reading, "settle_time", { min: 0, max: 600 });
  return {
    name,
    isOwn: named === "routed" || probePort !== null || assignCommand !== null,
    settleMs: settleS === null ? PATHS[name].settleMs : 1000 * settleS,
    probePort: probePort ?? 0,
    bgpSocket: text("bgp_socket") ?? SOCKET_DEFAULT,
    assignCommand: assignCommand ?? "",
    ownerCommand: ownerCommand ?? "",
  };
}
