/**
 * Finds virtual IPs that do not answer a joining host, before the service watch has confirmed that.
 */
import {
  type ClusterStatus,
  explainNeverAnswered,
  type Finding,
} from "../../agent/core/model/index.ts";
import { askSocket } from "../../linux/web-checks/index.ts";
import { askRoute } from "../doctor/check-network.ts";

/** The code of the warning. It fails no join, because the cure lies with the platform. */
export const NEVER_ANSWERED = "address-never-answered";
/** TCP repeats its SYN once in this time. */
const CONNECT_MS = 2000;

/** The way to the other host. */
export interface Asker {
  /** The interface on whose link an address is; null: it is behind a router. */
  readonly findNic: (ip: string) => Promise<string | null>;
  /** True for a connection, and for a reset. */
  readonly isAnswered: (ip: string, port: number) => Promise<boolean>;
}

const THIS_HOST: Asker = {
  findNic: async (ip) => (await askRoute(ip)).nic,
  isAnswered: async (host, port) => {
    const answer = await askSocket({ host, port }, { timeoutMs: CONNECT_MS, until: "connected" });
    return answer.kind === "answered" || answer.cause !== "noAnswer";
  },
};

/**
 * The warning, if the active host answers at its own address on a link, and not at the VIP there.
 */
export async function askAddresses(
  status: Pick<ClusterStatus, "resources" | "nodes" | "localNode" | "clients" | "watched">,
  { findNic, isAnswered } = THIS_HOST,
): Promise<readonly Finding[]> {
  const { resources, nodes, localNode, clients, watched = [] } = status;
  const owner = nodes.find(({ name }) => name !== localNode);
  const port = watched.find(({ subject }) => subject.port > 0)?.subject.port;
  const isCounted = !clients || clients.level === "served" || clients.good + clients.bad > 0;
  if (owner === undefined || port === undefined || isCounted) return [];
  const isFiltered = async (ip: string): Promise<boolean> => {
    const nic = await findNic(ip);
    if (nic === null || nic === "lo" || (await isAnswered(ip, port))) return false;
    for (const own of owner.addresses) {
      if ((await findNic(own)) === nic && (await isAnswered(own, port))) return true;
    }
    return false;
  };
  const held = resources.flatMap(({ address, nodes: on }) =>
    address && on.includes(owner.name) ? address : [],
  );
  const results = await Promise.all(held.map(isFiltered));
  const silent = held.filter((_, at) => results[at]);
  return silent.length === 0 ? [] : [explainNeverAnswered(owner.name, silent)];
}
