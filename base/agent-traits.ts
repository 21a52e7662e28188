/**
 * What each resource agent is: an address, a server, or neither. No other file outside of
 * resource-agents/ decides anything by an agent's name.
 */

/** The built-in agent that holds an address as a lease. */
export const ADDRESS_AGENT = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;

/** A server that has a built-in agent. */
export interface ServerTraits {
  readonly provider: string;
  readonly type: string;
  /** The names of its program and unit, each with the parameters that stand for that unit. */
  readonly units: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** SELinux lets it connect to backends only with `httpd_can_network_connect`. */
  readonly isWebDomain: boolean;
  /** A line of its configuration that makes it record what clients get. */
  readonly recordLine: string;
  /** Its backends take orders while it runs. */
  readonly hasBackendOrders: boolean;
}

/** The servers that the cluster knows how to watch, deploy and restart in turn. */
export const SERVERS: readonly ServerTraits[] = [
  {
    provider: "heartbeat",
    type: "apache",
    units: {
      httpd: { configfile: "/etc/httpd/conf/httpd.conf" },
      apache2: { configfile: "/etc/apache2/apache2.conf" },
    },
    isWebDomain: true,
    recordLine: String.raw`CustomLog logs/access_log "%h %t \"%r\" %>s"`,
    hasBackendOrders: false,
  },
  {
    provider: "heartbeat",
    type: "nginx",
    units: { nginx: {} },
    isWebDomain: true,
    recordLine: "access_log /var/log/nginx/access.log;",
    hasBackendOrders: false,
  },
  {
    provider: "lb",
    type: "haproxy",
    units: { haproxy: {} },
    isWebDomain: false,
    recordLine: "stats socket /run/haproxy.sock mode 600",
    hasBackendOrders: true,
  },
];

/** The names of the servers' programs and units, on every distribution. */
export const SERVER_UNITS: readonly string[] = SERVERS.flatMap(({ units }) => Object.keys(units));

/** True for an agent, by its type or full name, whose resources are the address in `ip`. */
export function isAddressName(agent: string): boolean {
  return typeOf(agent) === ADDRESS_AGENT.type;
}

/** The server of an agent (its type or full name), of a unit or of a program; null: none. */
export function findServer(name: string): ServerTraits | null {
  const type = typeOf(name).replace(/\.service$/, "");
  return SERVERS.find((one) => one.type === type || Object.hasOwn(one.units, type)) ?? null;
}

/** The same, also for instances and other builds: `haproxy@front`, `rh-nginx118-nginx`. */
export function findServerVariant(name: string): ServerTraits | null {
  const type = typeOf(name).toLowerCase();
  return findServer(type.replace(/@.*/, "").replace(/.*[-_]/, ""));
}

function typeOf(name: string): string {
  return name.slice(name.lastIndexOf(":") + 1);
}
