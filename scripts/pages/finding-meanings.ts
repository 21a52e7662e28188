/** Meanings of the findings of `lbctl status`; docs/reference/codes.md is made from this table. */
import type { FindingCode } from "../../agent/core/model/index.ts";

/** The meanings, by code. A code without a meaning does not compile. */
export const FINDING_MEANINGS: Readonly<Record<FindingCode, string>> = {
  "no-dc": "the nodes have no ring or no DC yet",
  "no-quorum": "nothing may be started",
  "waits-for-peer": "this node waits for the other one before it starts anything",
  "witness-withholds": "the other node is lost, and the witness does not let this one run anything",
  "stopped-resource": "a resource that should run does not",
  "failed-resource": "the last operation of a resource failed, and it is still there",
  "blocked-resource": "a stop failed, and the cluster leaves the resource alone",
  "degraded-resource": "a resource works, but not fully",
  "slow-server":
    "connections are waiting for a server: it is busy, or it hangs and is about to be replaced",
  "host-resets":
    "the watchdog of a host is about to reset it: the host cannot stop its resources, or " +
    "somebody fences it",
  "path-down": "the network cannot lead clients to a host: its BGP session is down, for example",
  "path-unknown": "it is not known whether the network leads clients to the host with the address",
  "own-link-down": "this node's own network link is down",
  "both-standby": "both nodes are in standby, or one is and the other one is offline",
  "clients-shut-out": "a server's port is closed to clients on the active host",
  "clients-not-served":
    "the active host answers with errors, or cannot reach its gateway or its backends",
  "stepped-aside": "a host leaves the addresses to the other one during a restart or a deployment",
  "standby-cannot-serve": "the standby has a fault that the active host lacks",
  "profile-overruled":
    "`profile` in cluster.yaml has no effect, because `token_timeout_ms` is set too",
  "service-degraded": "a part fails, and most clients are served, or none was seen to use it",
  "move-did-not-help": "clients fared no better after a move of the service watch, or worse",
  "service-moved": "the service has just left a host that served badly, and keeps away from it",
  "cannot-ask": "one host cannot reach a port of the other, although that port is not closed",
  "switched-on": "`maintenance-mode` or `stop-all-resources` is on, or every resource is disabled",
  "no-fence-device": "fencing is on, and a node has no fence device",
  "stopped-device": "a fence device could not be started, so it is not monitored",
  "failed-fencing": "the last attempt to fence a node failed",
  "witness-silent": "the witness does not answer: if a node is lost now, the service stops",
  "witness-nearly-full": "the witness's etcd has used 80 % of its quota or more",
  "watchdog-trouble": "the watchdog of a host cannot be used, or not as `cluster.yaml` says",
  "peer-away": "the other node is not a member",
  "agent-unsteady": "the agent of a node keeps exiting: resources avoid that node",
  "no-agreement": "the nodes hear each other but cannot agree",
  "slow-start": "a copy of a server has been starting for 5 s, while the other copy works",
  "messages-lost": "the nodes hear each other, and their messages do not arrive",
  "message-port-blocked": "UDP 5406 is blocked: messages take a detour over the port of the tokens",
  "other-files": "the two `cluster.yaml` files differ",
  "cluster-files":
    "`cluster.yaml` or the key of a node is damaged, or was changed since its agent started",
  "cib-damaged": "a node's stored configuration is damaged",
  "left-active": "an unmanaged resource was left running on a node that has gone",
  "node-standby": "one node is in standby",
  "node-maintenance": "a node is in maintenance",
  "unmanaged-resource": "resources are unmanaged, or in maintenance",
  "no-monitor": "a resource has no enabled recurring monitor",
  "standby-not-ready": "a node could not take over",
  "cannot-restart": "a node could not restart its resources",
  "not-checked": "a node has not checked itself for two minutes",
  "readiness-warning": "a node could start everything, but something is wrong there",
  "port-closed":
    "a firewall closes a server's port on the standby only",
  "disk-failed": "the configuration could not be written or read",
  "state-folder": "the folder for the configuration is full or not writable",
  "disk-nearly-full": "a disk with the system, the configuration or the agent's log is nearly full",
  "short-of-memory": "a host has little memory left",
  "stray-resource": "something runs on a node where the cluster has not started it",
  "link-down": "one of the links between the nodes is down",
  "clocks-apart": "the nodes' clocks are more than 10 s apart",
  "hosts-entry":
    "`/etc/hosts` has a wrong address for a node",
  "log-folder": "the agent on a node cannot write its log",
  "refused-packets": "packets arrived that the node did not accept",
  "refused-calls":
    "a program called the agent's socket and was not understood; shown for an hour afterwards",
  "node-paused":
    "a node, or its agent, stalled for longer than it may hold an address; shown for an hour",
  "alert-fails": "an alert has not reached a recipient three times in a row",
  "unconfirmed-change":
    "the cluster will revert a change unless `lbctl config confirm` is run in time",
  "lost-change":
    "a change made during a split is not in force",
  "edit-refused": "a deployment found an edit bad, and it is still where the server would load it",
  "edit-taken-back": "a deployment took an edit back, and it is kept as a draft",
  "backend-maintenance": "backends were put into maintenance or drained through HAProxy's socket",
  "set-aside": "a configuration from an earlier split awaits review",
  "left-by-command": "a constraint that `resource move` or `ban` created is still in force",
  "no-realtime": "heartbeats run without realtime priority",
  drift: "files, versions or settings differ between the nodes",
};
