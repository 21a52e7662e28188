/** An example of every finding, verdict and event, made by the code that makes the real ones. */
import { describeStatus, listSilent, NO_ALERTS } from "../../../agent/core/agent/index.ts";
import { wordsOf } from "../../../agent/core/journal/index.ts";
import type {
  ClusterEvent,
  ClusterStatus,
  EventCode,
  Finding,
} from "../../../agent/core/model/index.ts";
import { CallTally } from "../../../agent/shell/api/index.ts";
import { checkHost } from "../../../ctl/doctor/check-host.ts";
import { ended, exampleEvents } from "../../support/agent/example-events.ts";
import { EXAMPLE_NOW_MS } from "../../support/ctl/example-status.ts";
import { healthyPair, NOW } from "./pair-states.ts";
import { SITUATIONS } from "./situations.ts";

/** The status of each situation, by its name. */
export function listStatuses(): ReadonlyMap<string, ClusterStatus> {
  const statusOf = (edits: (typeof SITUATIONS)[string]): ClusterStatus => {
    const state = edits.reduce((next, edit) => edit(next), healthyPair());
    return { ...describeStatus(state, NOW), nowWallMs: EXAMPLE_NOW_MS };
  };
  const all = Object.entries(SITUATIONS).map(([name, edits]) => [name, statusOf(edits)] as const);
  return new Map([...all, ["what the shell adds", withShellFindings(statusOf([]))]]);
}

function withShellFindings(status: ClusterStatus): ClusterStatus {
  const idle = {
    waiting: [],
    joined: 0,
    called: null,
    calledAt: [],
    notBefore: 0,
    urgentUntil: 0,
    awaitsEnd: false,
  };
  const lines = new Map([["admins", { ...idle, failures: 3, problem: "connection refused" }]]);
  const tally = new CallTally("/run/lb-cluster/agent.sock");
  tally.noteRefused("wrongVersion");
  return tally.addTo({ ...status, findings: listSilent({ ...NO_ALERTS, lines }) });
}

/** What `lbctl doctor` says of a host on which everything is wrong. */
export function listDoctorFindings(): readonly Finding[] {
  const nicOf = (name: string) => ({
    name,
    mtu: 1500,
    addresses: [{ ip: "192.0.2.18", length: 24, isLeased: false }],
    switches: { arp_ignore: name === "eth0" ? 8 : 0, rp_filter: 1 },
    connection: null,
  });
  return checkHost({
    name: "ip1",
    nics: ["eth0", "eth1"].map(nicOf),
    hostsLines: [{ ip: "127.0.1.1", names: ["ip1"] }],
    enabledServers: ["httpd"],
    enabledManagers: ["keepalived"],
    selinux: { refused: ["httpd"], mayProxy: false, unconfined: [], lacksModule: true },
    hasWatchdog: false,
    isDebian: false,
    pages: [{ url: "http://127.0.0.1/server-status", status: 404 }],
    versions: { arping: "", httpd: "2.4.62" },
    nonlocalBind: "0",
  });
}

const TYPED = 'by="root via lbctl on ip1" terminal=pts/0 command="lbctl node standby ip1"';
const CLOSED = "node=ip1 cause=wayIn outcome=noAnswer name=192.0.2.10 port=80";
const FAILED = 'outcome="exited 7" reason="httpd has ended"';
const fieldsOf = (line: string): string => line.slice("operationFinished ".length);

/** The fields of each form of an event. An empty list: only `timeline --full` shows it. */
const EVENT_FIELDS: Readonly<Record<EventCode, readonly string[]>> = {
  addressAnnounced: [],
  agentFailed: ['line="out of memory"'],
  agentStarted: ["release=0.2.0"],
  asideEnded: ["node=ip1"],
  asideRefused: ['node=ip1 text="ip2 is not ready"'],
  attributeChanged: [],
  changeMadeAgain: [TYPED],
  changeSetAside: [TYPED],
  channelBroken: [],
  cibAdopted: [],
  cibCommitted: [TYPED],
  certificatesDeployed: [
    "by=root count=1 about=shop.test",
    "count=2 about=shop.test hasFailed=true",
  ],
  cibSetAside: [""],
  cibWriteFailed: ['problem="no space left on device"'],
  clientConditionChanged: [
    "condition=partial node=ip1 cause=answers outcome=failing name=/t2/api detail=100",
    "condition=unreached node=ip1 cause=answers outcome=dropped port=80",
    "condition=fine before=partial",
    "condition=fine before=unreached",
  ],
  clientsInDoubt: [`${CLOSED} clients=unknown`, `${CLOSED} clients=degraded`],
  moveChecked: [`${CLOSED} result=same`, `${CLOSED} result=worse`],
  clientsServed: ["node=ip2 servedMsAgo=0"],
  clientsUnserved: [CLOSED],
  commandGiven: [TYPED, "by=signal"],
  commandRefused: [`${TYPED} leftOut=3`],
  connectionsReset: ["count=20"],
  dcChanged: [],
  deepCheckJudged: [],
  deploymentBegun: [
    "by=root resource=webserver revision=8 files=2 restores=0",
    "by=root resource=webserver revision=9 files=2 restores=7",
    "by=root resource=webserver revision=10 files=1 restores=0 commit=3f2a9c01de subject=Shop",
  ],
  deploymentEnded: [
    "by=root resource=webserver revision=8 files=2",
    "by=root resource=webserver revision=8 files=2 stop=pageBroken node=ip2",
  ],
  driftChanged: [],
  drainBegun: ["connections=104"],
  drainEnded: ["cut=0 text=finished", "cut=3 text=limit"],
  drillBegun: ["by=root scenario=switchover node=ip1"],
  drillEnded: [
    "scenario=switchover outageMs=0",
    'scenario=switchover outageMs=300 staysFor="ip1 is not ready"',
  ],
  failuresForgotten: ["resource=webserver", "resource=webserver isCauseGone=true"],
  fencingBegun: ["target=ip2 device=power"],
  fencingEnded: ["target=ip2 isOk=true", 'target=ip2 reason="no route to the device"'],
  findingMailed: [],
  heartbeatExited: [""],
  heartbeatWarning: ['text="tokens are late"'],
  hostResets: [""],
  guardDecided: ['action=keep reason="the peer is not heard" decidedAt=10:41:07'],
  leaseLost: ['ip=192.0.2.10 reason="its lease ran out"'],
  linkChanged: ["nic=eth0"],
  meetingStalled: ['problem="its agent does not answer"'],
  messageMalformed: ['peer=ip2 problem="a text that is no message"'],
  messageRefused: [],
  operationAbandoned: [],
  operationFinished: [ended("start", "webserver"), ended("monitor/10000", "webserver", FAILED)].map(
    fieldsOf,
  ),
  operationRepaired: ['resource=virtual_ip reason="the address was deleted"'],
  paused: ["gapMs=4200", "gapMs=4200 isAgentAlone=true"],
  peerHeld: [],
  quorumChanged: [""],
  readinessChanged: ["isReady=true", 'problem="webserver: no key"'],
  readinessWarned: ['problem="webserver: its unit is enabled"'],
  resourcesDropped: ["resources=virtual_ip"],
  partFailed: ['part=watch problem="Invalid array length"'],
  partRestarted: ["part=watch"],
  resourcesCeded: ["resources=virtual_ip peer=ip2"],
  resourcesLeftActive: ["resources=webserver"],
  restarting: [""],
  ringChanged: [
    'reason=joined members="ip1 ip2"',
    "reason=tokenLost peer=ip2 silentForMs=1000",
    ...["evicted", "goodbye", "peerRestarted", "peerUnwell"].map((why) => `reason=${why} peer=ip2`),
  ],
  serverSlow: ["resource=webserver"],
  serverTakesConnections: ["resource=webserver"],
  serviceLeaves: [CLOSED],
  standbyJudged: [],
  stepsAside: ["node=ip1 cause=deployment"],
  stopping: [""],
  strayAddress: ["ip=192.0.2.10"],
  takeoverAllowed: ["peer=ip2", "peer=ip2 reach=nobody"],
  takeoverHeard: ["peer=ip2"],
  takeoverWithheld: [
    'peer=ip2 reason="its packets show that it is running"',
    "isOver=true forMs=12000",
  ],
  transitionAborted: [],
  transitionFinished: [],
  transitionStarted: ['decisions="start virtual_ip, start webserver"'],
  unitBack: ["resource=webserver", "resource=webserver unit=httpd.service isStopped=true"],
  unitStops: ["unit=httpd.service"],
  versionRefused: ['text="ip2 speaks protocol 2"'],
  watchdogChanged: ['problem="/dev/watchdog is busy"'],
  witnessChanged: ["won", "lost", "answers", "silent"].map((is) => `is=${is}`),
};

/** The examples of events that have words. */
export function listEvents(): readonly ClusterEvent[] {
  return Object.entries(EVENT_FIELDS).flatMap(([code, forms]) =>
    exampleEvents(...forms.map((fields) => `${EXAMPLE_NOW_MS} ip1 ${code} ${fields}`)),
  );
}

/** The codes that have no example, because they have no words. */
export function listSilentEvents(): readonly ClusterEvent[] {
  const codes = Object.entries(EVENT_FIELDS).filter(([, forms]) => forms.length === 0);
  return exampleEvents(...codes.map(([code]) => `0 ip1 ${code} `));
}

/** Only a full stop ends a sentence: clauses after a colon or a semicolon count towards it. */
export function listSentences(): readonly string[] {
  const ofStatus = [...listStatuses().values()].flatMap(({ findings }) => findings);
  const texts = [...ofStatus, ...listDoctorFindings()].map(({ text }) => text);
  return [...texts, ...listEvents().map(wordsOf)].flatMap((text) => text?.split(". ") ?? []);
}
