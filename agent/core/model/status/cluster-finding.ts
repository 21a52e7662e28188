/**
 * The impact of a finding. `service`: a resource that should run is down or degraded. `failover`:
 * everything runs, but the loss of a node would not be handled as it should. `nothing`: not urgent.
 */
export type FindingStake = "service" | "failover" | "nothing";

/** All problems that a cluster can have; their codes stay the same from release to release. */
const STAKES = {
  "no-dc": "service",
  "no-quorum": "service",
  "waits-for-peer": "service",
  "witness-withholds": "service",
  "stopped-resource": "service",
  "failed-resource": "service",
  "blocked-resource": "service",
  "degraded-resource": "service",
  "slow-server": "service",
  "host-resets": "service",
  "own-link-down": "service",
  "clients-shut-out": "service",
  "both-standby": "service",
  "switched-on": "failover",
  "no-fence-device": "failover",
  "stopped-device": "failover",
  "failed-fencing": "failover",
  "witness-silent": "failover",
  "watchdog-trouble": "failover",
  "peer-away": "failover",
  "agent-unsteady": "failover",
  "no-agreement": "failover",
  "messages-lost": "failover",
  "other-files": "failover",
  "cluster-files": "failover",
  "cib-damaged": "failover",
  "left-active": "failover",
  "node-standby": "failover",
  "node-maintenance": "failover",
  "unmanaged-resource": "failover",
  "no-monitor": "failover",
  "standby-not-ready": "failover",
  "cannot-restart": "failover",
  "not-checked": "failover",
  "readiness-warning": "failover",
  "port-closed": "failover",
  "disk-failed": "failover",
  "state-folder": "failover",
  "disk-nearly-full": "failover",
  "short-of-memory": "failover",
  "stray-resource": "failover",
  "link-down": "failover",
  "clocks-apart": "nothing",
  "hosts-entry": "nothing",
  "log-folder": "nothing",
  "refused-packets": "nothing",
  "refused-calls": "nothing",
  "node-paused": "nothing",
  "alert-fails": "nothing",
  "unconfirmed-change": "nothing",
  "lost-change": "nothing",
  "set-aside": "nothing",
  "left-by-command": "nothing",
  "no-realtime": "nothing",
  drift: "nothing",
} as const satisfies Readonly<Record<string, FindingStake>>;

/** Code of one kind of problem, for programs. */
export type FindingCode = keyof typeof STAKES;

/** All codes, as docs/findings.md lists them. */
export const FINDING_CODES: ReadonlyMap<string, FindingStake> = new Map(Object.entries(STAKES));

/** One problem of the running cluster. */
export interface ClusterFinding {
  readonly code: FindingCode;
  readonly affects: FindingStake;
  /** A few words, for the one line of monitoring: `offline node: ip2`. */
  readonly summary: string;
  /** One sentence for people. */
  readonly text: string;
  /** A command that fixes it, after `on NODE: ` where it must be run there; "": none is known. */
  readonly fix: string;
  /** A command that shows more, or what else to look at; "": nothing. */
  readonly lookAt: string;
}

/** Makes a finding; `summary` defaults to `text`. */
export function findingOf(
  code: FindingCode,
  told: Pick<ClusterFinding, "text"> & Partial<ClusterFinding>,
): ClusterFinding {
  const { text, summary = text, fix = "", lookAt = "" } = told;
  return { code, affects: STAKES[code], summary, text, fix, lookAt };
}

/** The sentence followed by the remedy, as warnings show it. */
export function renderFinding({
  text,
  fix,
  lookAt,
}: Pick<ClusterFinding, "text" | "fix" | "lookAt">): string {
  if (fix !== "") return `${text}; to fix: ${fix}`;
  return lookAt === "" ? text : `${text}; look at: ${lookAt}`;
}
