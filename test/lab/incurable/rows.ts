/** Faults that no move can cure, and what the pair has to say about each. */
import type { ServerName } from "../index.ts";
import { must, type Pair } from "../pair/pair.ts";
import { FIREWALL } from "../pair/watched-site.ts";
import { type BackendMood, TENANTS, type Tenant, type TenantSite } from "./tenants.ts";

/** The tenant that fails alone. */
export const SICK_TENANT: Tenant = "t2";

export interface Scene {
  readonly pair: Pair;
  readonly site: TenantSite;
}

export interface Row {
  readonly name: string;
  /**
   * `outage`: most clients fail. `tenant` and `share`: a part of them does. `never-served`: the
   * fault is older than the cluster, so the row needs a new pair.
   */
  readonly expects: "outage" | "tenant" | "share" | "never-served";
  /** The time between two clients. */
  readonly gapMs: number;
  /** The time within which the pair has to tell. */
  readonly withinMs: number;
  /** `service-watch-paths`, for a fault that the watch sees in time only at an operator's path. */
  readonly paths?: Partial<Record<ServerName, string>>;
  /** Begins the fault on both hosts, and returns the function that ends it. */
  readonly strike: (scene: Scene) => Promise<() => Promise<unknown>>;
}

/** Rows that one pair plays in turn. */
export interface Lane {
  readonly server: ServerName;
  readonly rows: readonly Row[];
}

const BUSY = { gapMs: 200, withinMs: 30_000 } as const;
const QUIET = { gapMs: 5000, withinMs: 60_000 } as const;
const TENANT_PATHS = TENANTS.map((tenant) => `/${tenant}/api`).join(" ");
const MOODS = ["refuse", "500", "hang"] as const;

function backends(tenants: readonly Tenant[], mood: BackendMood): Row["strike"] {
  return async ({ site }) => {
    await site.setBackends(tenants, mood);
    return () => site.setBackends(tenants, "answer");
  };
}

/** With the rule that firewalld has for a port that was not opened. */
const closePort: Row["strike"] = async ({ pair }) => {
  const onBoth = (line: string) => Promise.all(pair.lab.hosts.map((host) => must(host, line)));
  const rule = "iif != lo tcp dport 80 reject with icmpx admin-prohibited";
  await onBoth(`nft '${FIREWALL}; add rule inet site input ${rule}'`);
  return () => onBoth("nft delete table inet site");
};

/** The mail crosses the lossy cable too. TCP needs more than 10 s for about one in six. */
const losePackets: Row["strike"] = ({ pair }) => pair.lab.strike({ cableLossPercent: 25 });

const NEVER_OPENED = { expects: "never-served", withinMs: 60_000, strike: closePort } as const;

export function rowOfBackends(mood: (typeof MOODS)[number]): Row {
  return { name: `all-${mood}`, expects: "outage", ...BUSY, strike: backends(TENANTS, mood) };
}

const OF_ALL: readonly Row[] = [
  { name: "port-never-opened", ...BUSY, ...NEVER_OPENED },
  ...MOODS.map(rowOfBackends),
  { name: "port-closed", expects: "outage", ...BUSY, strike: closePort },
  { name: "loss", expects: "share", ...BUSY, strike: losePackets },
];

const OF_FEW: readonly Row[] = [
  { name: "quiet-port-never-opened", ...QUIET, ...NEVER_OPENED },
  {
    ...{ name: "quiet-hang", expects: "outage", ...QUIET, strike: backends(TENANTS, "hang") },
    // httpd logs nothing of a request that waits.
    paths: { apache: TENANT_PATHS },
  },
  { name: "quiet-port-closed", expects: "outage", ...QUIET, strike: closePort },
  ...MOODS.map((mood): Row => {
    const strike = backends([SICK_TENANT], mood);
    // One prefix that hangs on both hosts looks like a long poll.
    const paths = { apache: TENANT_PATHS, nginx: TENANT_PATHS, haproxy: TENANT_PATHS };
    const row = { name: `tenant-${mood}`, expects: "tenant", ...BUSY, strike } as const;
    return mood === "hang" ? { ...row, paths } : row;
  }),
];

/** The whole table. */
export const LANES: readonly Lane[] = [OF_FEW, OF_ALL].flatMap((rows) =>
  (["apache", "nginx", "haproxy"] as const).map((server) => ({ server, rows })),
);
