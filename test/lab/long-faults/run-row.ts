/** Gives a pair and a single server the same long fault, and records what their clients get. */
import assert from "node:assert/strict";
import type { Outage } from "../../../agent/core/journal/index.ts";
import type { Observed } from "../../support/rating/judge-rating.ts";
import {
  type Host,
  type Lab,
  monotonicMs,
  openLab,
  pause,
  type ServerName,
  VIRTUAL_IP,
  wallToMonotonicMs,
} from "../index.ts";
import { holds, must, openPair, type Pair, run, until, untilTrue } from "../pair/pair.ts";
import { SITES } from "../reference/sites.ts";
import { endChild } from "../run-command.ts";
import { findOutages, longestDoubleOwnerMs } from "../watch/outage.ts";
import { followRatings } from "../watch/ratings.ts";
import { Watch } from "../watch/watch.ts";
import { addDisk, type FaultName, prepareFault, strike } from "./faults.ts";
import { startBackend, startProxy, useNameServer } from "./proxies.ts";

/** The first host of a lab, which is also the single server in its own lab. */
const FIRST_IP = "192.168.33.18";
const SECOND_IP = "192.168.33.19";
const REQUESTS = { intervalMs: 200, timeoutMs: 2000 };
/** The promise: both hosts are ready within this time after the fault. */
const READY_MAX_MS = 120_000;
const SHORT_TIMEOUTS = "op monitor interval=2s timeout=4s op start timeout=5s op stop timeout=5s";

export interface Row {
  readonly server: ServerName;
  readonly fault: FaultName;
  /** The single server gets the fault unless it hits only the standby. */
  readonly hits: "active" | "standby" | "both";
  readonly forMs: number;
  readonly timeouts: "default" | "short";
  /** A built checkout whose programs the pair runs; by default this one. */
  readonly programs?: string;
}

/** Monotonic instants. `untilAt` is infinite for a period that has not ended. */
export interface Period {
  readonly fromAt: number;
  readonly untilAt: number;
}

/** What happened in a row, from the start of the fault until the pair was ready or given up. */
export interface RowRecord extends Observed {
  readonly row: Row;
  readonly fault: Period;
  /** The periods in which requests failed. */
  readonly pairDown: readonly Period[];
  readonly singleDown: readonly Period[];
  /** The outages in `lbctl timeline`. Clients may have been served for `unsureMs` of one. */
  readonly reported: readonly (Period & { readonly unsureMs: number })[];
  /** When both hosts said that the standby is ready; null: not in time. */
  readonly readyAt: number | null;
  /** The status of both hosts at that time, as people read it. */
  readonly status: string;
  readonly twoOwnersMs: number;
}

/** Judges a row. It may also prepare the pair. */
export interface RowJudge {
  /** Called when the pair is ready, before the fault. */
  readonly prepare?: (pair: Pair, row: Row) => Promise<void>;
  /** Gives one line for each broken promise. The pair still runs. */
  readonly judge: (record: RowRecord, pair: Pair) => readonly string[] | Promise<readonly string[]>;
}

export function nameOf({ server, fault, hits }: Row): string {
  return `${server} ${fault} on ${hits}`;
}

/** Runs a row on new hosts, and throws if a judge objects. */
export async function runRow(row: Row, judges: readonly RowJudge[]): Promise<void> {
  const pair = await openPair(row.programs === undefined ? {} : { programs: row.programs });
  const single = await openLab();
  const backends = [await startBackend(pair.lab), await startBackend(single)];
  const watches: Watch[] = [];
  try {
    await install(pair, single, row);
    for (const { prepare } of judges) await prepare?.(pair, row);
    const ofPair = new Watch(pair.lab, { address: VIRTUAL_IP, ...REQUESTS });
    const ofSingle = new Watch(single, { address: FIRST_IP, ...REQUESTS });
    watches.push(ofPair, ofSingle);
    const record = await observe({ pair, single, ofPair, ofSingle }, row);
    const problems: string[] = [];
    for (const { judge } of judges) problems.push(...(await judge(record, pair)));
    assert.ok(problems.length === 0, [...problems, record.status].join("\n"));
    await checkTakeover(pair, ofPair);
  } finally {
    for (const watch of watches) await watch.close();
    for (const backend of backends) await endChild(backend);
    await pair.lab.close();
    await single.close();
  }
}

async function install(pair: Pair, single: Lab, { server, fault, timeouts }: Row): Promise<void> {
  const { lab, first, second } = pair;
  await Promise.all([addDisk(lab, first), addDisk(lab, second), addDisk(single, single.hosts[0])]);
  await Promise.all([first, second, single.hosts[0]].map((host) => prepareFault(host, fault)));
  await Promise.all([first, second, single.hosts[0]].map(useNameServer));
  await Promise.all([first, single.hosts[0]].map((host) => startProxy(host, server)));
  const words = `--peer ${SECOND_IP} --server ${SITES[server].name} --profile guest --yes`;
  const said = await must(first, `lbctl init ${VIRTUAL_IP} ${words}`);
  await must(second, "lbctl join -", `${/^lbc\d+:\S+$/m.exec(said)?.[0]}\n`);
  if (timeouts === "short") await must(first, `lbctl resource update webserver ${SHORT_TIMEOUTS}`);
  await until("the pair is ready", async () => {
    const { isReady, status } = await readReadiness(pair);
    return isReady ? { value: true, why: "" } : { why: status };
  });
}

interface Scene {
  readonly pair: Pair;
  readonly single: Lab;
  readonly ofPair: Watch;
  readonly ofSingle: Watch;
}

async function observe(scene: Scene, row: Row): Promise<RowRecord> {
  const { pair, ofPair, ofSingle } = scene;
  const untilHealthy = (watch: Watch, limitMs: number) =>
    watch.untilHealthy({ forMs: 2 * REQUESTS.timeoutMs, limitMs });
  for (const watch of [ofPair, ofSingle]) {
    assert.ok(await untilHealthy(watch, READY_MAX_MS), "clients fail before the fault");
  }
  const { looks, close } = followRatings(pair.lab.hosts);
  const fault = await holdFault(scene, row).finally(close);
  const endsAt = fault.untilAt + READY_MAX_MS;
  let seen = { isReady: false, status: "" };
  while (!seen.isReady && monotonicMs() < endsAt) {
    await pause(REQUESTS.timeoutMs);
    seen = await readReadiness(pair);
  }
  const readyAt = seen.isReady ? monotonicMs() : null;
  assert.ok(await untilHealthy(ofSingle, READY_MAX_MS), "the single server has not come back");
  await untilHealthy(ofPair, endsAt - monotonicMs());
  const listDown = ({ probes }: Watch): Period[] =>
    findOutages(probes, fault.fromAt).map(({ lastGoodAt, recoveredAt }) => ({
      fromAt: lastGoodAt,
      untilAt: recoveredAt ?? Number.POSITIVE_INFINITY,
    }));
  return {
    ...{ row, fault, readyAt, status: seen.status },
    ...{ looks, requests: ofPair.requests },
    pairDown: listDown(ofPair),
    singleDown: listDown(ofSingle),
    reported: (await readOutages(pair)).filter(({ untilAt }) => untilAt > fault.fromAt),
    twoOwnersMs: longestDoubleOwnerMs(ofPair.owners, { fromAt: fault.fromAt, toAt: monotonicMs() }),
  };
}

async function holdFault({ pair, single }: Scene, row: Row) {
  const active = await findActive(pair);
  const standby = pair.lab.peerOf(active);
  const [alone] = single.hosts;
  const hosts = { active: [active, alone], standby: [standby], both: [active, standby, alone] };
  const fromAt = monotonicMs();
  const struck = await Promise.allSettled(hosts[row.hits].map((host) => strike(host, row.fault)));
  try {
    for (const one of struck) if (one.status === "rejected") throw one.reason;
    await pause(fromAt + row.forMs - monotonicMs());
  } finally {
    await Promise.all(struck.map((one) => one.status === "fulfilled" && one.value()));
  }
  return { fromAt, untilAt: monotonicMs() };
}

async function findActive({ first, second }: Pair): Promise<Host> {
  return (await holds(second)) ? second : first;
}

async function readReadiness({ lab }: Pair): Promise<{ isReady: boolean; status: string }> {
  const said = await Promise.all(lab.hosts.map((host) => run(host, "lbctl status 2>&1")));
  const texts = said.map(({ stdout }) => stdout);
  return {
    isReady: texts.every((text) => /^Serving .* is ready\b/.test(text)),
    status: texts.join("\n"),
  };
}

async function readOutages(pair: Pair): Promise<RowRecord["reported"]> {
  const { stdout } = await run(await findActive(pair), "lbctl timeline --output-format json");
  const { outages = [] }: { outages?: Outage[] } = JSON.parse(stdout || "{}");
  const offsetMs = wallToMonotonicMs();
  return outages.map(({ fromWallMs, untilWallMs, unsureMs }) => ({
    fromAt: fromWallMs + offsetMs,
    untilAt: (untilWallMs ?? Number.POSITIVE_INFINITY) + offsetMs,
    unsureMs,
  }));
}

/** A standby that is called ready has to take over. */
async function checkTakeover(pair: Pair, watch: Watch): Promise<void> {
  const crashedAt = await (await findActive(pair)).crash();
  await untilTrue("the standby serves after a crash", () =>
    watch.probes.some(({ ok, startAt }) => ok && startAt > crashedAt + REQUESTS.timeoutMs),
  );
}
