/**
 * Reasons why settings of corosync.conf are left out, by section and name (corosync.conf(5)), and
 * the texts that are shared with the reader of cman's cluster.conf.
 */
import { NO_EQUIVALENT, UNKNOWN } from "./old-cluster.ts";

/** Text for settings that say whether and how messages are encrypted. */
export const ALWAYS_SEALED =
  "always sealed here: encrypted and authenticated, with a key of its own (authkey)";
/** Text for a cluster in which a node cannot continue alone. */
export const NO_TWO_NODE =
  "without two_node a node alone has no quorum: it takes nothing over unless no-quorum-policy is " +
  "ignore";
/** Text for an unknown transport. */
export const UNKNOWN_TRANSPORT = `${UNKNOWN}: transport udpu, which works on every network`;
/** Text for a transport that is not given. */
export const MULTICAST_DEFAULT = "not given: multicast, transport udp";
/** Text for a multicast group where another transport is used. */
export const NO_GROUP = "only multicast has a group";
/** Text for the votes of a node. */
export const ONE_VOTE = "each node has one vote";

/** Text for the port of the tokens. */
export function renderPort(port: string): string {
  return `port ${port}; lb-cluster uses the next port as well, not the one before`;
}

const TIMER = "there is no such timer: tokens go both ways at a tenth of the token timeout";
const SIZE = "lb-cluster's packets fit an MTU of 1280, and its ring queues nothing";
const KNET = "links are plain UDP, and all of them carry every token";
const ADDRESS = "nodes have addresses here, from the list of nodes or by their names";
const SEAL = "everything between the nodes is sealed here with a key of its own (authkey)";
const VOTES = "there are two nodes with a vote each";
const LOG = "lb-agent has its own log settings";

const TOTEM: ReadonlyMap<string, string> = new Map([
  ["version", "only describes the file itself"],
  ["config_version", "only describes the file itself"],
  ["cluster_uuid", "a cluster is known by its name and key"],
  ["clear_node_high_bit", "lb-cluster numbers its nodes 1 and 2"],
  ["nodeid", "lb-cluster numbers its nodes 1 and 2"],
  ["vsftype", "there are no such filters"],
  ["threads", "not needed"],
  ["autojoin", "the list of nodes is fixed"],
  ["block_unlisted_ips", "a packet that is not sealed with the key is dropped anyway"],
  ["ip_version", "the address family follows from the addresses"],
  ["token_coefficient", "matters only with three nodes or more"],
  ["token_warning", "lbctl status says when a node was not heard"],
  ["crypto_model", SEAL],
  ["keyfile", SEAL],
  ["key", SEAL],
  ["rrp_mode", KNET],
  ["link_mode", KNET],
  ["rrp_problem_count_timeout", KNET],
  ["rrp_problem_count_threshold", KNET],
  ["rrp_token_expired_timeout", KNET],
  ["netmtu", SIZE],
  ["window_size", SIZE],
  ["max_messages", SIZE],
  ["miss_count_const", SIZE],
  ["token_retransmit", TIMER],
  ["token_retransmits_before_loss_const", TIMER],
  ["hold", TIMER],
  ["join", TIMER],
  ["send_join", TIMER],
  ["consensus", TIMER],
  ["merge", TIMER],
  ["downcheck", TIMER],
  ["fail_recv_const", TIMER],
  ["seqno_unchanged_const", TIMER],
  ["heartbeat_failures_allowed", TIMER],
  ["max_network_delay", TIMER],
  ["cancel_token_hold_on_retransmit", TIMER],
]);

const INTERFACE: ReadonlyMap<string, string> = new Map([
  ["bindnetaddr", ADDRESS],
  ["memberaddr", ADDRESS],
  ["ttl", "the nodes are on one link"],
]);

const QUORUM: ReadonlyMap<string, string> = new Map([
  ["last_man_standing", VOTES],
  ["last_man_standing_window", VOTES],
  ["auto_tie_breaker", VOTES],
  ["auto_tie_breaker_node", VOTES],
  ["allow_downscale", VOTES],
  ["expected_votes_tracking", VOTES],
]);

/** Sections that are left out as a whole; `aisexec`, `amf`, `service` are those of corosync 1. */
const SECTIONS: ReadonlyMap<string, string> = new Map([
  ["logging", LOG],
  ["service", "loads services into corosync 1; lb-agent manages the resources itself"],
  ["aisexec", "lb-agent runs as root"],
  ["amf", NO_EQUIVALENT],
  ["system", "lb-heartbeat requests realtime scheduling itself"],
  ["resources", "the lb-agent unit has its own watchdog"],
  ["nozzle", "there are no such network devices"],
  ["uidgid", "root and the groups haclient and haadmin may use lbctl"],
  ["event", NO_EQUIVALENT],
]);

const REASONS = { totem: TOTEM, interface: INTERFACE, quorum: QUORUM, section: SECTIONS };

/** The reason why a setting of `totem`, `quorum` or an `interface`, or a section, is left out. */
export function reasonOf(place: keyof typeof REASONS, name: string): string {
  const isOfKnet = name.startsWith("knet_") && (place === "totem" || place === "interface");
  return isOfKnet ? KNET : (REASONS[place].get(name) ?? UNKNOWN);
}
