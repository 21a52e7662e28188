// The real faults of a day: those that no move can cure, and those of a half-broken host.

import type { Dice } from "../dice.ts";
import type { Site, Span } from "./compose-site.ts";

/** What a fault does on a host that has it. */
export interface FaultEffects {
  /**
   * The SYNs of clients are `dropped` or `rejected` by the host, never arrive (`unheard`), or are
   * answered into the void (`misrouted`).
   */
  readonly syn?: "dropped" | "rejected" | "unheard" | "misrouted";
  /** The outcome of the other host's probe of the port: at the VIP, or at any address. */
  readonly wayIn?: "noAnswer" | "refused" | "noNeighbour";
  readonly isOwnAddressClosed?: true;
  readonly gateway?: "noRoute" | "noAnswer";
  /** `body`: large responses do not arrive. */
  readonly backends?: "refuse" | "500" | "hang" | "body";
  /** True if only the backends of one tenant have it. */
  readonly isOfTenant?: true;
  /**
   * True for a fault of the database. It spares the public paths that the configuration names, and
   * the answers to requests without credentials.
   */
  readonly isBelowPaths?: true;
  readonly isExpired?: true;
  readonly isLossy?: true;
}

export interface DayFault extends FaultEffects {
  readonly name: string;
  /** False: only the host that has the address at its start. */
  readonly isOfBoth: boolean;
  readonly span: Span;
}

const CLOSED = { syn: "dropped", wayIn: "noAnswer", isOwnAddressClosed: true } as const;
const NO_ROUTE = { syn: "dropped", gateway: "noRoute" } as const;

/** The rows of test/lab/incurable/rows.ts, and what else can hit both hosts. */
const OF_BOTH: Readonly<Record<string, FaultEffects>> = {
  "all-refuse": { backends: "refuse" },
  "all-500": { backends: "500" },
  "all-hang": { backends: "hang" },
  "tenant-refuse": { backends: "refuse", isOfTenant: true },
  "tenant-500": { backends: "500", isOfTenant: true },
  "tenant-hang": { backends: "hang", isOfTenant: true },
  "port-closed": { ...CLOSED, syn: "rejected" },
  loss: { isLossy: true },
  "both-no-default-route": NO_ROUTE,
  "both-certificate-expired": { isExpired: true },
};

const OF_ONE: Readonly<Record<string, FaultEffects>> = {
  "drop-80": CLOSED,
  "drop-80-from-outside": { syn: "dropped" },
  "drop-80-to-address": { syn: "dropped", wayIn: "noAnswer" },
  "no-default-route": NO_ROUTE,
  "bridge-takes-the-route": { syn: "misrouted" },
  "wrong-vlan": { ...CLOSED, syn: "unheard", wayIn: "noNeighbour", gateway: "noAnswer" },
  "arp-filtered": { syn: "unheard", wayIn: "noNeighbour" },
  "backends-refuse": { backends: "refuse" },
  "answers-500": { backends: "500" },
  "out-of-workers": { backends: "hang" },
  "tenant-hangs-here": { backends: "hang", isOfTenant: true },
  "mtu-black-hole": { backends: "body" },
  "certificate-expired": { isExpired: true },
  "loss-here": { isLossy: true },
};

type DatabaseFault = Pick<DayFault, "name" | "backends">;

const OF_DATABASE: readonly [DatabaseFault, DatabaseFault] = [
  { name: "database-500", backends: "500" },
  { name: "database-hangs", backends: "hang" },
];
/** Long enough for a client to give up, and for the mail that is due after that. */
const DATABASE_FAULT_MS = 115_000;

/** One fault, at a random time. The day has two minutes left after it. */
export function drawFault(site: Site, dice: Dice): DayFault {
  const hasTenant = site.routes.some(({ group }) => group === TENANT);
  const all = [OF_BOTH, OF_ONE]
    .flatMap((table) =>
      Object.entries(table).map(([name, one]) => ({ name, isOfBoth: table === OF_BOTH, ...one })),
    )
    .filter(({ isOfTenant }) => hasTenant || !isOfTenant);
  const forMs = Math.round((site.lengthMs * dice.between(20, 35)) / 100);
  const fromMs = dice.between(45_000, site.lengthMs - forMs - 120_000);
  const fault = all[dice.below(all.length)] ?? { name: "", isOfBoth: true };
  return { ...fault, span: [fromMs, fromMs + forMs] };
}

/** In place of a drawn fault, sometimes one of the database. It is likelier where it is total. */
export function mayStrikeDatabase(site: Site, drawn: DayFault, dice: Dice): DayFault {
  const { login, hasIds } = site.application;
  if (!dice.happens(login !== null || hasIds ? 250 : 50)) return drawn;
  const fromMs = dice.between(45_000, site.lengthMs - DATABASE_FAULT_MS - 120_000);
  const span = [fromMs, fromMs + DATABASE_FAULT_MS] as const;
  return { ...dice.pick(OF_DATABASE), isOfBoth: true, isBelowPaths: true, span };
}

/** The group of backends that fails alone. */
export const TENANT = "api";
