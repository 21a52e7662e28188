/** Compares cman's cluster.conf, which only the first start reads, with the running cluster. */
import { attributeOf, childOf, childrenOf, readXml, type XmlElement } from "../../xml/index.ts";
import type { ClusterConfig } from "../core/model/index.ts";

/** The settings of the cluster that cluster.conf can state. */
export type ComparedConfig = Pick<
  ClusterConfig,
  "clusterName" | "nodes" | "transport" | "multicastGroup" | "port" | "tokenTimeoutMs" | "quorum"
>;

/** Attributes without any effect: counters, and the names that hand fencing to Pacemaker. */
const WITHOUT_EFFECT =
  /^(cluster config_version|clusternode nodeid|(method|fencedevice) name|device (name|port))$/;

/**
 * True if the cluster does all that this text of cluster.conf asks for. False for a setting that
 * differs or is unknown here, and for text that is not XML.
 */
export function followsClusterConf(config: ComparedConfig, text: string): boolean {
  const reading = readXml(text, "strict");
  if (reading.kind === "refused") return false;
  const { root } = reading;
  const cman = childOf(root, "cman");
  const nodes = childrenOf(childOf(root, "clusternodes"), "clusternode");
  const names = config.nodes.map(({ name }) => name);
  const values: Readonly<Record<string, readonly unknown[]>> = {
    "cluster name": [config.clusterName],
    "clusternode name": names,
    "clusternode votes": [1],
    "altname name": config.nodes.flatMap(({ addresses }) => addresses.slice(1)),
    "cman transport": [config.transport],
    "cman two_node": [config.quorum.isTwoNode ? 1 : 0],
    "cman expected_votes": [config.quorum.votesExpected],
    "cman port": [config.port],
    "multicast addr": [config.multicastGroup],
    "totem token": [config.tokenTimeoutMs],
    "fencedevice agent": ["fence_pcmk"],
  };
  const isFollowed = ({ name: element, attributes, children }: XmlElement): boolean =>
    Object.entries(attributes).every(([name, value]) => {
      const setting = `${element} ${name}`;
      return WITHOUT_EFFECT.test(setting) || values[setting]?.map(String).includes(value);
    }) && children.every(isFollowed);
  // What the file leaves out counts too: without a transport, cman used multicast.
  return (
    nodes.length === names.length &&
    (attributeOf(cman, "transport") ?? "udp") === config.transport &&
    (attributeOf(cman, "two_node") === "1") === config.quorum.isTwoNode &&
    isFollowed(root)
  );
}
