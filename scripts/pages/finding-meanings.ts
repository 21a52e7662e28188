/** Meanings of the findings of `lbctl status`; docs/reference/codes.md is made from this table. */
import type { FindingCode } from "../../agent/core/model/index.ts";

/** The meanings, by code. A code without a meaning does not compile. */
export const FINDING_MEANINGS: Readonly<Record<FindingCode, string>> = {
  "no-dc": "the cluster has not formed yet",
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
  "path-down": "the network cannot route clients to a host: its BGP session is down, for example",
  "path-unknown": "it is not known whether the network routes clients to the host with the address",
  "own-link-down": "this node's own network link is down",
  "both-standby": "both nodes are in standby, or one is and the other one is offline",
  "clients-shut-out": "a server's port is closed to clients on the active host",
  "address-unserved":
    "the host with an address does not run its server, or the address or the server is disabled",
  "address-alone": "a further address without constraints is on a host that runs no server",
  "clients-not-served":
    "the active host answers with errors, or cannot reach its gateway or its backends",
  draining: "after a planned move, open connections finish on the old host",
  "stepped-aside": "a host leaves the addresses to the other one during a restart or a deployment",
  "standby-cannot-serve": "the standby has a fault that the active host lacks",
  "profile-overruled":
    "`profile` in cluster.yaml has no effect, because `token_timeout_ms` is set too",
  "service-degraded":
    "a part fails that few or no clients use, or a site is in planned maintenance",
  "move-did-not-help": "a move by the service watch did not reduce the errors",
  "service-moved": "the service has just left a host that served badly, and keeps away from it",
  "cannot-ask": "one host cannot reach a port of the other, although that port is not closed",
  "move-rolled-back": "the network did not follow a planned move, so the old host keeps serving",
  "switched-on": "`maintenance-mode` or `stop-all-resources` is on, or every resource is disabled",
  "no-fence-device": "fencing is on, and a node has no fence device",
  "stopped-device": "a fence device could not be started, so it is not monitored",
  "failed-fencing": "the last attempt to fence a node failed",
  "witness-silent": "the witness does not answer: if a node is lost now, the service stops",
  "witness-nearly-full": "the witness's etcd has used 80 % of its quota or more",
  "witness-check-failed": "a new connection to a member of the witness, or a write there, fails",
  "witness-certificate": "a certificate that is needed to reach the witness expires soon",
  "witness-stores-differ":
    "the witness's hosts are separate etcd clusters; only one of them is used",
  "watchdog-trouble": "the watchdog of a host cannot be used, or not as `cluster.yaml` says",
  "peer-away": "the other node is not a member",
  "part-failed": "an optional part of the agent had an internal error, and is restarted",
  "agent-unsteady": "the agent of a node keeps exiting: resources avoid that node",
  "no-agreement": "the nodes hear each other but cannot agree",
  "slow-start": "a copy of a server has been starting for 5 s, while the other copy works",
  "messages-lost": "heartbeats arrive, but the messages between the agents do not",
  "message-port-blocked": "UDP 5406 is blocked: the agents use the heartbeat port instead",
  "other-files": "the two `cluster.yaml` files differ",
  "key-rotation-unfinished": "a host accepts two keys, as it does in the middle of a key rotation",
  "selinux-differs":
    "the standby has other SELinux labels, rules or booleans for the site than the active host",
  "cluster-files":
    "`cluster.yaml` or the key of a node is damaged, or was changed since its agent started",
  "not-at-boot": "systemd would not start lb-agent on a node after a reboot",
  "cluster-conf-ignored":
    "`/etc/cluster/cluster.conf` was edited, and the cluster does not read it",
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
  "port-closed": "a firewall closes a server's port on the standby only",
  "disk-failed": "the configuration could not be written or read",
  "state-folder": "the folder for the configuration is full or not writable",
  "disk-nearly-full": "a disk with the system, the configuration or the agent's log is nearly full",
  "short-of-memory": "a host has little memory left",
  "stray-resource": "something runs on a node where the cluster has not started it",
  "link-down": "one of the links between the nodes is down",
  "clocks-apart": "the nodes' clocks are more than 10 s apart",
  "hosts-entry": "`/etc/hosts` has a wrong address for a node",
  "log-folder": "the agent on a node cannot write its log",
  "refused-packets": "packets arrived that the node did not accept",
  "refused-calls":
    "a program called the agent's socket and was not understood; shown for an hour afterwards",
  "self-test-failed": "a mechanism that a failover or a planned move needs does not work on a host",
  "self-test-untried": "a host could not run its self-test",
  "backend-refused": "HAProxy on a host refuses to put a backend into the state that was ordered",
  malfunction: "something failed in an agent during the last hour, without stopping a resource",
  "node-paused":
    "a node, or its agent, stalled for longer than it may hold an address; shown for an hour",
  "alert-fails": "an alert has not reached a recipient three times in a row",
  "unconfirmed-change":
    "the cluster will revert a change unless `lbctl config confirm` is run in time",
  "lost-change": "a change made during a split is not in force",
  "edit-refused": "a deployment rejected an edit, but the next reload would still load it",
  "renewal-broken": "an adopted certbot could not renew on a host",
  "certificate-pending": "a certificate or certbot's settings have not reached both servers",
  "certificate-differs": "the servers present different certificates, and one is in no file",
  "certificate-notice":
    "a renewal has a doubtful chain or has ended a server, or a deleted certificate still renews",
  "edit-taken-back": "a deployment took an edit back, and it is kept as a draft",
  "backend-maintenance": "backends were put into maintenance or drained through HAProxy's socket",
  "set-aside": "a configuration from an earlier split awaits review",
  "left-by-command": "a constraint that `resource move` or `ban` created is still in force",
  "no-realtime": "heartbeats run without realtime priority",
  "runtime-differs":
    "a change through HAProxy's socket is on one node only, so a failover would undo it",
  drift: "files, versions or settings differ between the nodes",
};
