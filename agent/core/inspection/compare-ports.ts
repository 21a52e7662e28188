/** Finds the ports at which one host serves clients, and the other host would refuse them. */
import { findBuiltInServer, isSameAddress, isSupportAgent } from "../../../base/index.ts";
import type { HostPort, PortOwner, Primitive } from "../model/index.ts";

/** Programs that hold a port for a unit or a container, which any resource may have started. */
const STAND_INS = ["systemd", "docker-proxy", "dockerd", "conmon", "rootlessport"];
/** Administrators and password guessers come here, and neither needs the virtual IP. */
const SSH = { port: 22, program: "sshd" } as const;

/** A resource, with the ports that its configuration names. */
export interface StartedResource extends Pick<Primitive, "agent"> {
  readonly ports: readonly number[];
}

/**
 * True if one of the sockets takes connections to this address and port. The kernel does not show
 * whether a socket on `::` takes IPv4 too, and most do.
 */
export function isAccepted(listening: readonly HostPort[], { ip, port }: HostPort): boolean {
  const wildcards = ip.includes(":") ? ["::"] : ["::", "0.0.0.0"];
  return listening.some(
    (one) => one.port === port && (wildcards.includes(one.ip) || isSameAddress(one.ip, ip)),
  );
}

/**
 * True if the other host has to have this port open already. `starts`: the resources that run on
 * this host, and that a takeover would start there.
 */
export function isPortNeeded(
  port: number,
  owner: PortOwner,
  starts: readonly StartedResource[],
): boolean {
  if (port === SSH.port || owner.program === SSH.program) return false;
  return !starts.some(({ agent, ports }) => ports.includes(port) || mayStart(agent, owner));
}

/** An agent may start anything, except for a program that the host starts by a unit of its own. */
function mayStart({ standard, type }: Primitive["agent"], owner: PortOwner): boolean {
  const server = findBuiltInServer(type);
  if (server !== null) return findBuiltInServer(owner.program) === server || owner.program === "";
  const runsScripts = type === "notify";
  if (standard === "stonith" || type === "Dummy" || (isSupportAgent(type) && !runsScripts))
    return false;
  return isUnitOf(type, owner) || STAND_INS.includes(owner.program) || !owner.startsAtBoot;
}

function isUnitOf(type: string, { unit }: PortOwner): boolean {
  return unit === type || unit === `${type}.service`;
}
