/** Findings of `lbctl doctor`: the table of codes, and the report that hosts exchange. */
import {
  choice,
  type Finding,
  type FindingDetails,
  type FindingStake,
  type FixStep,
  list,
  makeFinding,
  object,
  TEXT,
  VALUES,
  type ValueOf,
} from "../../agent/core/model/index.ts";
import { commandLine } from "../command-line.ts";
import type { SiteAccess } from "../firewall/site-access.ts";

/** By code: what is at stake, and why it matters. docs/reference/codes.md is made from it. */
export const DOCTOR_CODES = {
  "peer-silent": ["failover", "without heartbeats, each node treats the other as failed"],
  "not-a-node": ["service", "lb-agent does not start on a host that is not in cluster.yaml"],
  "other-cluster-file": ["failover", "failover is disabled while the cluster.yaml files differ"],
  "way-blocked": ["failover", "a link has to carry UDP both ways, or the nodes cannot agree"],
  "packets-lost": ["failover", "several lost heartbeats in a row can cause a needless failover"],
  "large-packets-lost": ["failover", "messages between the nodes use full-size packets"],
  "slow-link": ["failover", "late heartbeats make a healthy node look lost"],
  "host-stalls": ["failover", "a stalled host sends no heartbeats and may lose its address"],
  "firewall-closed": ["failover", "packets from the other node are blocked"],
  "port-opened-to-all": [
    "service",
    "the rule was meant to keep other clients out, and no longer does",
  ],
  "port-opened-beside-rule": [
    "nothing",
    "if the site was meant for these clients only, it is now public",
  ],
  "firewalls-differ": ["failover", "one host exposes the site, or the other one shuts out clients"],
  "tunnel-filtered": ["failover", "a planned move between subnets stalls open connections"],
  "address-taken": ["service", "clients may reach that machine instead of the load balancer"],
  "address-elsewhere": ["service", "such an address needs network=routed, probe or api"],
  "no-shared-segment": ["nothing", "gratuitous ARP cannot move an address between subnets"],
  "no-link-on-service-network": [
    "nothing",
    "one cable carries all heartbeats, and a copy of a host on that network is not recognized",
  ],
  "arp-silent": ["service", "other machines cannot find this host's virtual addresses"],
  "two-in-one-network": ["service", "the kernel answers for an address on the wrong interface"],
  "strict-return-path": ["failover", "packets that come in on the other interface are dropped"],
  "leased-address": ["failover", "the other node sends heartbeats to the address in cluster.yaml"],
  "link-off-at-boot": [
    "failover",
    "after a reboot the host is unreachable until an operator steps in",
  ],
  "server-starts-itself": [
    "service",
    "it runs on both hosts, and takes the ports that the cluster's own server needs",
  ],
  "other-manager": ["service", "two managers that move the same addresses work against each other"],
  "selinux-denials": [
    "service",
    "a server that is denied a file or a port fails, or works only partly",
  ],
  "selinux-proxy": [
    "service",
    "httpd and nginx answer 503 instead of contacting the backend servers",
  ],
  "selinux-unconfined": ["nothing", "whoever breaks into the server is not held back by SELinux"],
  "selinux-module": [
    "failover",
    "confined users cannot use lbctl, and under Debian's policy lb-agent does not start",
  ],
  "status-page": ["service", "the cluster uses this page to check that httpd still works"],
  "status-page-open": ["service", "the URLs of clients can contain tokens and private links"],
  "status-page-open-beside-own": [
    "nothing",
    "the URLs of clients can contain tokens, but httpd's own page is open to local users too",
  ],
  "tool-missing": ["failover", "a takeover is slower, or cannot be announced"],
  "name-unclear": ["failover", "commands that name a host reach the wrong one, or none"],
  "clocks-apart": ["nothing", "the logs of the two hosts do not line up, and certificates fail"],
  "site-differs": ["failover", "after a move, clients get another status, certificate or page"],
  "content-differs": ["failover", "after a move, clients get other files, or cannot log in"],
  "hosts-differ": ["nothing", "what works on one host may not work after a takeover"],
  "outside-unit": ["nothing", "systemctl, logrotate and package updates do not reach it"],
  "no-client-record": [
    "nothing",
    "the service watch cannot count failed requests, and has to rely on its own probes",
  ],
  "nft-feature-missing": ["nothing", "the kernel or nft is older; all other rules work"],
  "memory-unlocked": [
    "nothing",
    "if both hosts run out of memory, heartbeats stall and the address can vanish for seconds",
  ],
  "no-watchdog": [
    "nothing",
    "if a resource must never run twice, a host that hangs or cannot stop it has to be reset",
  ],
} as const satisfies Readonly<Record<string, readonly [FindingStake, string]>>;

/** Code of one kind of problem, for programs; stays the same in every release. */
export type DoctorCode = keyof typeof DOCTOR_CODES;

const FINDING = object({
  code: TEXT,
  /** The affected host; "": the problem is between the hosts. */
  host: TEXT,
  affects: choice(["service", "failover", "nothing"]),
  text: TEXT,
  why: TEXT,
  /** The command to run on that host; "": no command fixes it. */
  fix: TEXT,
});

/** The shape of a host's report. Fixes in the other host's report are only text, never run. */
export const HOST_REPORT = object({
  name: TEXT,
  release: TEXT,
  /** Versions and settings that should be the same on both hosts. */
  settings: VALUES,
  findings: list(FINDING, 100),
});

export type HostReport = ValueOf<typeof HOST_REPORT>;

/** The report of a host in a cluster, as root gets it. A meeting of doctors carries no `access`. */
export type AccessReport = HostReport & { readonly access?: SiteAccess };

/** A finding as reports and the JSON of the command have it. Other releases refuse more members. */
export type ReportedFinding = ValueOf<typeof FINDING>;

/** Makes a finding. Without a `fix`, its text is made from the `steps`. */
export function doctorFinding(code: DoctorCode, details: FindingDetails): Finding {
  const fix = (details.steps ?? []).map(renderStep).join("; ");
  return makeFinding(code, DOCTOR_CODES[code][0], { fix, ...details });
}

export function renderStep({ words, input }: FixStep): string {
  const line = commandLine(words);
  return input === undefined ? line : `${commandLine(["echo", input.trimEnd()])} | ${line}`;
}

/** Replaces the fix of a finding that arrived unauthenticated: it must never be run. */
export function withoutAdvice(finding: Finding): Finding {
  return { ...finding, fix: `the output on ${finding.node} says how` };
}

export function toReported({ code, node, affects, text, fix, lookAt }: Finding): ReportedFinding {
  const why = Object.entries(DOCTOR_CODES).find(([name]) => name === code)?.[1][1] ?? "";
  return { code, host: node, affects, text, why, fix: fix || lookAt };
}

export function listReported({ findings }: HostReport): readonly Finding[] {
  return findings.map(({ code, host, affects, text, fix }) =>
    makeFinding(code, affects, { node: host, text, fix }),
  );
}
