/** Situations of a pair. Together they show every finding: a new code needs a row here. */

import { noteBackends, noteDrafts } from "../../../agent/core/deployment/index.ts";
import { openChannel } from "../../../agent/core/messaging/index.ts";
import type { Constraint, Departure, RefusedPackets } from "../../../agent/core/model/index.ts";
import { HOST_ONLY } from "../../../agent/core/model/index.ts";
import { EXAMPLE_RECORD } from "../../support/agent/example-record.ts";
import { EXAMPLE_START } from "../../support/agent/example-start.ts";
import { WELL } from "../../support/agent/membership-world.ts";
import {
  alone,
  attribute,
  configured,
  type Edit,
  ended,
  fenced,
  inspected,
  NOW,
  obstacles,
  onPeer,
  PASSIVE,
  property,
  SECOND_ADDRESS,
  STOPPED,
  set,
  VIP,
  WATCHDOGS,
  WEB,
  watched,
  within,
  witness,
} from "./pair-states.ts";

const NO_CLIENTS = { counts: [], silentMs: 0, drops: 0, unrecorded: [], otherPorts: [] };

const ORDER = { resource: "webserver", name: "app/a", mode: "maint", count: 1, node: "" } as const;
const DRAFTS = {
  takenBack: [{ revision: 6, files: "", base: "", isBad: true, path: "/etc/a.conf", pathCount: 2 }],
  refused: { stamps: { "/etc/httpd/conf.d/b.conf": "" } },
};
const LOST = alone("tokenLost", "lost");
const GONE = alone("tokenLost", "gone");
const UNSEEN = [alone("started", "lost"), set({ wereBothSeen: false }), STOPPED];
const ANSWER = { ip: "192.0.2.10", answeredBy: "02:00:00:00:00:09", couldAsk: true };
const SILENCE = { isProbing: true, silentProbes: 99, halfSilentAt: 0 };
const NO_WITNESS = { trouble: { problem: "connection refused", since: 0 } };
const WITNESS_FAULTS = [
  { kind: "member", subject: "https://192.0.2.31:2379", detail: "certificate has expired" },
  { kind: "certificate", subject: 'CA certificate "witness"', detail: "2027-01-05 at 10:00 UTC" },
  { kind: "stores", subject: "https://192.0.2.32:2379", detail: "https://192.0.2.31:2379" },
] as const;
const ENFORCING = { kind: "sysctl", name: "SELinux mode", value: "enforcing" } as const;
const MAP = { name: "/etc/sites.map", label: "map /etc/sites.map", isCopyable: true };
const NO_KEY = 'key "/etc/pki/tls/private/www.key": no such file';
const CERTIFICATE = 'certificate "/etc/pki/tls/certs/www.crt"';
const GIB = 2 ** 30;

const CHANNEL = openChannel({
  ring: { representative: 1, seq: 2 },
  ownIncarnation: "a",
  peerIncarnation: "b",
});
const FRAGMENT = { sequence: 1, index: 0, count: 1, bytes: new Uint8Array(0) };
const UNHEARD = {
  ...CHANNEL,
  inFlight: [{ fragment: FRAGMENT, tries: 25, resendAt: 0, gapAcks: 0 }],
};
const DETOUR = { ...CHANNEL.path, detour: { count: 99, from: 0, to: NOW } };

const PING = {
  ...WEB,
  id: "ping",
  agent: { ...WEB.agent, provider: "pacemaker", type: "ping" },
  parameters: { host_list: "192.168.33.1" },
  meta: { "target-role": "Stopped" },
};
const NO_PING = { operation: "lt", value: "1", type: null, valueSource: "literal" } as const;
const NEEDS_PING: Constraint = {
  kind: "locationRules",
  id: "location-virtual_ip",
  target: { kind: "resource", resource: VIP.id },
  nodes: {
    kind: "rules",
    rules: [
      {
        rule: {
          kind: "rule",
          id: "location-virtual_ip-rule",
          combine: "and",
          conditions: [{ kind: "attribute", attribute: "pingd", ...NO_PING }],
        },
        score: -1_000_000,
        role: null,
      },
    ],
  },
};

function banned(...nodes: readonly string[]): Edit {
  const ban = { kind: "location", resource: WEB.id, score: -1_000_000 } as const;
  const constraints = nodes.map((node) => ({ ...ban, id: `cli-ban-webserver-on-${node}`, node }));
  return configured({ constraints });
}

function refused(cause: RefusedPackets["cause"], from = "192.0.2.2"): Edit {
  const [versions, speaks] = [2, 1].map((both) => ({ oldest: both, newest: both }));
  const packets = { cause, from, count: 8, ...(versions && { versions }) };
  return within("heartbeat", { refused: [packets], speaks: speaks ?? null });
}

function slow(isHere: boolean, forMs: number): Edit {
  const times = { forMs, toldAt: NOW, calledAt: NOW };
  return set({
    slowServers: [{ resource: WEB.id, isHere, ...times, isConfirmed: true, isBeingStopped: false }],
  });
}

function declinedMove(): Edit {
  const reason = "the network did not follow: assign_command failed: 403 (status 1)";
  const outcome = { kind: "exited", status: 7 } as const;
  const records = [
    { ...EXAMPLE_RECORD, operation: "migrate_from", intervalMs: 0, callId: 1, outcome, reason },
    { ...EXAMPLE_RECORD, operation: "stop", intervalMs: 0, callId: 2 },
  ];
  const resources = [{ resource: VIP.id, records, repairs: 0, lastCall: VIP }];
  return within("peerHistory", {
    resources,
    attributes: { [`#path-declined-${VIP.id}`]: "0.1.0" },
  });
}

function pathIs(kind: string, text: string): Edit {
  return within("localHistory", { attributes: { [`#path-${kind}-${VIP.id}`]: text } });
}

function missing(from: "here" | "there", path: string, hasDatabase: boolean): Edit {
  const missingData = [{ name: path, path, from, hasDatabase, sinceWallMs: 1, gates: [] }];
  const none = { differences: [], moreCount: 0, listed: [], uncompared: [], places: [] };
  const folder = "/var/lib/lb-cluster/site/webserver";
  return within("inspections", { sites: [{ ...none, resource: WEB.id, folder, missingData }] });
}

function fencingFailed(reason: string): Edit {
  const attempt = { target: "ip2", method: "reboot", client: "root", by: ["power"] } as const;
  const end = { isOk: false, reason, endedAtWallMs: 1, tookMs: 1 };
  return within("fencing", { records: [{ ...attempt, ...end }] });
}

/** Each is a healthy pair with these changes. */
export const SITUATIONS: Readonly<Record<string, readonly Edit[]>> = {
  "all is well": [],
  "a new cluster": [configured({ resources: [] }), STOPPED],
  "the standby has never got the uploads": [missing("here", "/var/www/html/uploads", false)],
  "the standby has never got the database": [missing("here", "/var/lib/shop", true)],
  "the address has moved away from the database": [missing("there", "/var/lib/shop", true)],
  "the agent starts": [set({ ring: null, dc: null }), STOPPED],
  "the route is not announced": [pathIs("down", "the BGP session with 192.0.2.1 is down")],
  "the provider does not answer": [pathIs("unknown", "owner_command failed: throttled (status 1)")],
  "the watch of the standby has a bug": [
    within("failedParts", {
      there: [{ part: "watch", problem: "Invalid array length", count: 2, isOff: true }],
    }),
  ],
  "the provider has refused a move": [declinedMove()],
  "the standby has crashed": [GONE],
  "the standby was stopped": [alone("goodbye", "gone")],
  "the agent of the standby hangs": [alone("peerUnwell", "gone")],
  "the standby does not hear": [LOST, within("arbitration", { peerVoice: "deaf" })],
  "the active node has just crashed": [PASSIVE, LOST, within("arbitration", SILENCE)],
  "only the heartbeat is cut": [PASSIVE, LOST, within("arbitration", { answers: [ANSWER] })],
  "a stranger has the address": [
    PASSIVE,
    LOST,
    within("arbitration", { answers: [ANSWER] }),
    within("inspections", { peerMacs: ["02:00:00:00:00:02"] }),
  ],
  "a start without the other node": [...UNSEEN, within("identity", { startedAt: NOW - 1000 })],
  "a start beside a node that cannot be reached": [alone("started", "lost"), STOPPED],
  "a start without the other node, with fencing": [...UNSEEN, fenced("ip1 ip2")],
  "no quorum": [
    GONE,
    STOPPED,
    within("identity", {
      config: {
        ...EXAMPLE_START.config,
        quorum: { ...EXAMPLE_START.config.quorum, isTwoNode: false },
      },
    }),
  ],
  "the cable is out": [GONE, set({ downNics: [{ nic: "eth0", downAt: 0 }] })],
  "no machine answers after a takeover": [
    GONE,
    set({ unheard: { rank: "isolated", isQuiet: true, probeAt: NOW, heard: null } }),
  ],
  "a resource was left active": [
    alone("goodbye", "gone"),
    within("peerHistory", {
      resources: [{ resource: "db", records: [EXAMPLE_RECORD], repairs: 0, wasLeftActive: true }],
    }),
  ],
  "another key": [GONE, refused("wrongKey")],
  "another cluster": [GONE, refused("foreignCluster")],
  "another protocol": [GONE, refused("wrongVersion")],
  "packets of a stranger": [GONE, refused("malformed", "192.0.2.77")],

  "the server has ended": [
    ended({ outcome: { kind: "exited", status: 7 }, reason: "httpd has ended" }),
  ],
  "a stop has failed": [
    ended({ operation: "stop", intervalMs: 0, outcome: { kind: "exited", status: 1 } }),
  ],
  "members are down": [
    ended({
      outcome: { kind: "exited", status: 190 },
      reason: 'backends of "/shop" are down: 503',
    }),
  ],
  "connections wait": [slow(true, 3000)],
  "too many clients": [slow(true, 20_000)],
  "the copy on the standby starts slowly": [
    configured({ resources: [VIP, { kind: "clone", id: "webs", child: WEB, meta: {} }] }),
    within("peerHistory", {
      resources: [
        {
          resource: WEB.id,
          records: [{ ...EXAMPLE_RECORD, outcome: { kind: "pending" } }],
          repairs: 0,
        },
      ],
    }),
  ],
  "the copy on the standby waits for its disk": [
    configured({ resources: [VIP, { kind: "clone", id: "webs", child: WEB, meta: {} }] }),
    within("peerHistory", {
      resources: [
        { resource: WEB.id, records: [{ ...EXAMPLE_RECORD, waitsForDisk: true }], repairs: 0 },
      ],
    }),
    within("ownership", {
      local: [{ resource: VIP.id, state: "held", wasActive: true, isPromoted: false, ip: null }],
    }),
  ],
  "neither host can ping": [
    configured({ resources: [VIP, PING], constraints: [NEEDS_PING] }),
    STOPPED,
    within("localHistory", { attributes: { pingd: "0" } }),
    within("peerHistory", { attributes: { pingd: "0" } }),
  ],
  "the standby lacks a revision that was deployed alone": [
    within("localHistory", { attributes: { [`#ahead-${WEB.id}`]: "7" } }),
  ],
  "banned from the standby": [banned("ip2")],
  "banned from both nodes": [configured({ resources: [WEB] }), banned("ip1", "ip2"), STOPPED],

  "a firewall shuts clients out": [watched({ kind: "page" }, { here: "refused", there: "ok" })],
  "the server answers 503": [
    watched({ kind: "page" }, { here: "serverError", there: "ok" }, "503"),
  ],
  "a firewall on the standby": [watched({ kind: "page" }, { here: "ok", there: "refused" })],
  "no member resolves on the standby": [
    watched({ kind: "members", name: "balancer://shop" }, { here: "ok", there: "noName" }, "22"),
  ],
  "the standby cannot ask": [
    watched({ kind: "wayIn", name: "192.0.2.10" }, { there: "unsent" }),
    watched({ kind: "wayBack", name: "192.0.2.10" }, { here: "ok" }),
  ],
  "a side path fails on both hosts": [
    watched(
      { kind: "page", name: "/suggest/" },
      { here: "serverError", there: "serverError" },
      "500",
      "none",
    ),
  ],
  "some requests fail": [
    watched({ kind: "answers", name: "/suggest/", port: 0 }, { here: "serverError" }, "20", "some"),
  ],
  "one tenant fails": [
    watched({ kind: "answers", name: "/t2/api", port: 0 }, { here: "failing" }, "100", "some"),
  ],
  "a port was never opened": [
    watched({ kind: "answers", name: "port 80" }, { here: "dropped" }, "100", "some"),
  ],
  "the platform filters the address": [
    watched({ kind: "wayIn", name: "192.168.33.20" }, { there: "noNeighbour" }, HOST_ONLY, "none"),
    (state) => {
      const { here, there } = state.serviceWatch;
      const never = [...there.probeStates].map(
        ([key, one]) => [key, { ...one, wasBetter: false }] as const,
      );
      return within("serviceWatch", {
        here: { ...here, clients: { ...NO_CLIENTS, hasAnswered: false } },
        there: { ...there, probeStates: new Map(never) },
      })(state);
    },
  ],
  "long polls wait": [
    watched({ kind: "answers", name: "/poll", port: 0 }, { here: "quiet" }, "", "none"),
    (state) =>
      within("serviceWatch", { here: { ...state.serviceWatch.here, clients: NO_CLIENTS } })(state),
  ],
  "no client has seen a fault": [
    watched({ kind: "page" }, { here: "serverError", there: "serverError" }, "503", "unknown"),
  ],
  "the service has moved": [moved({})],
  "a move has not helped": [moved({ result: "same", futile: ["largePackets"] })],

  "a host drains": [
    (state) => ({
      ...state,
      drains: {
        ...state.drains,
        draining: [
          {
            resource: "virtual_ip",
            connections: 103,
            ageMs: 0,
            beganAt: 0,
            seenAt: 0,
            stalledAt: 0,
            limitMs: 900_000,
            leastMs: 2000,
            delivery: { forwarded: null, arrived: null, loss: null, hasFailed: false },
            unforwardedAt: null,
            closesPools: false,
            problem: "",
            phase: "running",
          },
        ],
      },
    }),
  ],
  "a host steps aside": [
    set({
      asides: [
        {
          order: {
            id: "1",
            node: "ip1",
            cause: "deployment",
            by: "root",
            forMs: 1,
            waitMs: 1,
            drainMs: 1,
          },
          ...{ phase: "draining", reason: "", text: "", connections: 12, sinceAt: 0, askedAt: NOW },
        },
      ],
    }),
  ],
  "a standby": [attribute("standby", "ip2")],
  "both in standby": [attribute("standby", "ip1", "ip2"), STOPPED],
  "a node in maintenance": [attribute("maintenance", "ip1")],
  "the cluster in maintenance": [property({ "maintenance-mode": "true" })],
  "all resources are kept stopped": [property({ "stop-all-resources": "true" }), STOPPED],
  "all is disabled": [configured({ resources: [PING] }), STOPPED],
  unmanaged: [configured({ resources: [VIP, { ...WEB, meta: { "is-managed": "false" } }] })],
  "no monitor": [configured({ resources: [VIP, { ...WEB, operations: [] }] })],
  "a change waits for its confirmation": [
    within("cibNotes", {
      unconfirmed: {
        without: EXAMPLE_START.cib,
        commands: ["lbctl resource update virtual_ip nic=eth1"],
        withinMs: 60_000,
        untilWallMs: 0,
        until: "20:26",
      },
    }),
  ],
  "after a split": [
    within("losses", {
      here: [{ by: "root", at: "2026-11-20 19:02", command: "lbctl node unstandby ip1" }],
      open: ["0.14.0"],
    }),
  ],

  "fencing without a device": [property({ "stonith-enabled": "true" }), STOPPED],
  "a device for one node": [fenced("ip2")],
  "a fencing has failed": [fenced("ip1 ip2"), fencingFailed("power: no route to the device")],
  "the active node has to be fenced": [
    fenced("ip1 ip2"),
    PASSIVE,
    LOST,
    set({ isFencingDue: true }),
  ],
  "the witness is silent": [witness(NO_WITNESS)],
  "a copy of a host writes to the witness": [witness({ foreignWritesAt: [NOW, NOW] })],
  "the witness is nearly full": [witness({ space: { usedBytes: 9, quotaBytes: 10 } })],
  "the checks of the witness find faults": [inspected("here", { witnessFaults: WITNESS_FAULTS })],
  "without the other node and the witness": [
    GONE,
    STOPPED,
    witness({
      ...NO_WITNESS,
      separation: {
        how: "goodbye",
        ...{ beganAt: 0, afterRing: 1, graceMs: 0, keepsUntilAt: 0, passesAt: 0, letGoAt: 0 },
        ...{ won: null, isPassed: true, isOverruled: false },
      },
    }),
  ],
  "a watchdog does not work": [
    WATCHDOGS,
    within("selfFencing", { here: { timeoutMs: 0, problem: "/dev/watchdog is busy" } }),
  ],
  "a host resets itself": [WATCHDOGS, within("selfFencing", { peerResetsSince: 0 })],

  "an agent keeps crashing": [set({ peerEnds: [1, 2, 3, 4, 5] })],
  "no agreement": [within("meeting", { peerHello: null, problem: "its agent does not answer" })],
  "a message is malformed": [within("meeting", { malformed: "a text that is no message" })],
  "messages are lost": [set({ channel: UNHEARD })],
  "large packets are lost": [
    set({ channel: { ...UNHEARD, path: { ...CHANNEL.path, answeredAt: NOW } } }),
  ],
  "the port of messages is blocked": [set({ channel: { ...CHANNEL, path: DETOUR } })],
  "a link is down": [within("heartbeat", { linksUp: [false], scheduling: "not permitted" })],
  "a pause": [
    within("pauses", {
      here: { pause: { gapMs: 4200, beganAt: "20:10:07", isAgentAlone: false }, at: NOW },
    }),
  ],
  "cluster.yaml differs": [set({ peerFacts: { ...WELL, configHash: "other" } })],
  "a profile is overruled": [
    (state) => {
      const config = { ...state.identity.config, profile: "vm", isProfileOverruled: true } as const;
      return { ...state, identity: { ...state.identity, config } };
    },
  ],
  "cluster.yaml was changed": [
    inspected("here", {
      clusterFiles: "changed",
      filesAmiss: { how: "changed", names: ["cluster.yaml"] },
    }),
  ],
  "files are damaged": [
    inspected("there", {
      clusterFiles: "authkey: empty",
      filesAmiss: { how: "damaged", names: ["authkey"] },
      cibFile: "cib.json: cut short",
    }),
  ],
  "the agent does not start at boot": [inspected("there", { bootGap: "disabled" })],
  "a key rotation was interrupted": [inspected("here", { hasSecondKey: true })],
  "cluster.conf was edited": [inspected("here", { isOldFileEdited: true })],
  "the disk is read-only": [
    set({ diskProblem: "read-only file system" }),
    inspected("here", { stateFolder: "read-only file system", logFolder: "read-only file system" }),
  ],
  "little is left": [
    within("inspections", {
      hostThere: {
        memory: { totalBytes: 4 * GIB, availableBytes: GIB / 16 },
        disks: [
          {
            folder: "/",
            uses: ["root"],
            totalBytes: 20 * GIB,
            freeBytes: GIB / 8,
            fileCountMax: 0,
            freeFileCount: 0,
          },
        ],
        ...{ loadHundredths: 0, processorCount: 2, nics: [] },
      },
    }),
  ],
  "a host is set up wrongly": [
    within("inspections", { peerAheadMs: 7_200_000 }),
    inspected(
      "there",
      { addresses: [], names: [{ node: "ip1", ip: "192.0.2.9" }] },
      { isStray: true },
    ),
  ],
  "a certificate that only one server has, and a deleted one that still renews": [
    inspected("here", {}, { presented: { "shop.test": "", "blog.test": "" } }),
    inspected(
      "there",
      {},
      {
        presented: { "shop.test": "1f2e3d4c shop.test, valid until 2027-04-01", "new.test": "0" },
        notes: [
          {
            kind: "certificate-notice",
            text: "mail.test was deleted on ip1, and still renews here: /etc/exim.conf uses it",
            fix: "",
          },
        ],
      },
    ),
  ],
  "edits that deployments have stopped": [
    inspected("there", {}, { notes: noteDrafts("webserver", DRAFTS, true) }),
  ],
  "a certbot that cannot renew, and an edited hook": [
    inspected(
      "there",
      {},
      {
        notes: [
          {
            kind: "renewal-broken",
            text: "certbot.timer is stopped",
            fix: "systemctl start certbot.timer",
          },
          {
            kind: "certificate-pending",
            text: "certbot's settings differ on the other host: /etc/letsencrypt/cli.ini",
            fix: "lbctl certificate deploy",
          },
        ],
      },
    ),
  ],
  "the address and the server are on different hosts": [onPeer(VIP.id)],
  "a second address is alone": [SECOND_ADDRESS, onPeer("second_ip")],
  "a backend in maintenance": [inspected("here", {}, { notes: noteBackends([ORDER], "") })],
  "one backend of three is down": [
    inspected("here", {}, { notes: [{ kind: "backend-down", text: "shop/app3:8080", fix: "" }] }),
  ],
  "the other HAProxy refuses an order": [
    inspected("there", {}, { notes: noteBackends([ORDER], "Permission denied") }),
  ],
  "nft fails on one host, and the other cannot test itself": [
    inspected("there", {
      selfTest: [{ mechanism: "handover", outcome: "fails", problem: "nft did not end in 10 s" }],
    }),
    inspected("here", {
      selfTest: [
        { mechanism: "lease", outcome: "untried", problem: "unshare --net: not permitted" },
      ],
    }),
  ],
  "a mail was not sent": [
    inspected("there", {
      malfunctions: [
        { resource: "mail", text: "a resource had a problem: mail: not sent", at: "03:12" },
      ],
    }),
  ],
  "the hosts differ": [
    inspected("here", {}, { facts: [{ kind: "version", name: "httpd", value: "2.4.62" }] }),
    inspected("there", {}, { facts: [{ kind: "version", name: "httpd", value: "2.4.57" }] }),
  ],
  "the standby lacks an SELinux boolean": [
    inspected(
      "here",
      {},
      {
        facts: [ENFORCING, { kind: "sysctl", name: "SELinux boolean httpd_use_nfs", value: "on" }],
      },
    ),
    inspected("there", {}, { facts: [ENFORCING] }),
  ],
  "the active host has lost an SELinux label": [
    inspected(
      "here",
      {},
      {
        facts: [ENFORCING, { kind: "sysctl", name: "SELinux label of /opt/logs", value: "usr_t" }],
        findings: [{ severity: "blocks", problem: "SELinux denies its log", remedy: "" }],
      },
    ),
    inspected(
      "there",
      {},
      {
        facts: [
          ENFORCING,
          { kind: "sysctl", name: "SELinux label of /opt/logs", value: "httpd_log_t" },
        ],
      },
    ),
  ],
  "the standby has got an SELinux rule for a log": [
    inspected("here", {}, { facts: [ENFORCING] }),
    inspected(
      "there",
      {},
      {
        facts: [ENFORCING, { kind: "sysctl", name: "SELinux rule /opt/log", value: "httpd_log_t" }],
      },
    ),
  ],
  "a map was changed at run time": [
    inspected(
      "here",
      {},
      { runtime: [{ ...MAP, state: "changed", digest: "2", changedAtWallMs: 1 }] },
    ),
    inspected("there", {}, { runtime: [{ ...MAP, state: "saved", digest: "1" }] }),
  ],
  "the standby has not checked itself": [
    within("inspections", {
      there: { inspection: { resources: [] }, atWallMs: 1_795_000_000_000 },
    }),
  ],
  "the standby lacks a key": [
    obstacles("there", { severity: "blocks", problem: NO_KEY, remedy: "" }),
  ],
  "the active node lacks a key": [
    obstacles("here", { severity: "blocks", problem: NO_KEY, remedy: "" }),
  ],
  "a certificate has expired": [
    obstacles("here", {
      severity: "warns",
      code: "certificate-expired",
      problem: `${CERTIFICATE}: EXPIRED on 2026-11-19: clients refuse it`,
      remedy: "",
    }),
  ],
};

function moved(more: Partial<Departure>): Edit {
  const subject = { kind: "largePackets", resource: "", name: "", port: 0 } as const;
  const cause = { subject, outcome: "dropped", detail: "" } as const;
  const trial = { percent: 0, result: "better", futile: [] } as const;
  const departure = {
    node: "ip2",
    cause,
    at: 0,
    count: 1,
    hold: "away",
    ...trial,
    ...more,
  } as const;
  return within("serviceWatch", { departure });
}
