/** Plays rows on one pair, and records what clients got and what people were told. */
import assert from "node:assert/strict";
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import type { Look, Request } from "../../support/rating/judge-rating.ts";
import { keepEvidence, STEPS } from "../evidence.ts";
import { type Host, monotonicMs, pause } from "../index.ts";
import { MAIL_SERVER, openReceivers, type Receivers } from "../pair/alert-receivers.ts";
import { must, openPair, type Pair, run } from "../pair/pair.ts";
import { followRatings, type Ratings } from "../watch/ratings.ts";
import type { Lane, Row, Scene } from "./rows.ts";
import { formTenantPair, openTenants, TENANT_ADDRESSES } from "./tenants.ts";

/** Clients are served for this long before a fault, and at least so many of them. */
const BEFORE = { ms: 10_000, requests: 4 } as const;
/** A fault outlasts its time limit by this much, so that the judge sees the alarm stay. */
const HELD_MS = 8000;
/** A warning may stay for a minute, and its last message may wait for a retry. */
const END_WITHIN_MS = 90_000;
/** A mail too many would come with the last one, or else be counted in the next row. */
const AFTER_MS = 3000;
const POLL_MS = 250;
const ADD_MAIL = `lbctl alert create id=mail path=mail options server=${MAIL_SERVER} &&
  lbctl alert recipient add mail value=ops@example.com`;

/** What the commands of one host printed near the end of the fault. */
export interface Shown {
  readonly node: string;
  readonly text: string;
  readonly status: ClusterStatus | undefined;
  readonly exitStatus: number | undefined;
  readonly metrics: string;
}

/** Instants are monotonic. Mails and moves are those since the end of the previous row. */
export interface RowRecord {
  readonly row: Row;
  readonly fault: { readonly fromAt: number; readonly untilAt: number };
  readonly requests: readonly Request[];
  readonly looks: readonly Look[];
  readonly mails: readonly { readonly at: number; readonly subject: string }[];
  readonly shown: readonly Shown[];
  /** Only for a port that was never opened. */
  readonly doctor: string;
  readonly moves: number;
}

interface Stage extends Scene {
  readonly ratings: Ratings;
  /** It grows. */
  readonly mails: RowRecord["mails"];
}

/**
 * Calls `judge` after each row, which returns whether it passed. `programs` is a built checkout; by
 * default this one. Returns where the evidence of the failed rows is; "": none failed.
 */
export async function playLane(
  { server, rows }: Lane,
  judge: (record: RowRecord) => boolean,
  programs?: string,
): Promise<string> {
  const pair = await openPair({ clientAddresses: TENANT_ADDRESSES, ...(programs && { programs }) });
  const closers: (() => void)[] = [];
  try {
    const [site, receivers] = [await openTenants(pair.lab), await openReceivers(pair.lab)];
    const { mails, close } = followMails(receivers);
    closers.push(site.close, receivers.close, close);
    const [first] = rows;
    const endOld = first?.expects === "never-served" ? await first.strike({ pair, site }) : null;
    await formTenantPair(pair, server);
    await must(pair.first, ADD_MAIL);
    assert.ok(countAddressStarts(pair) > 0, "the logs show no start of the address");
    const ratings = followRatings(pair.lab.hosts);
    closers.push(ratings.close);
    const stage = { pair, site, ratings, mails };
    let hasFailed = false;
    for (const row of rows) {
      STEPS.note(`row: ${server} ${row.name}`);
      const paths = row.paths?.[server];
      if (paths) await must(pair.first, `lbctl property set service-watch-paths='${paths}'`);
      if (!judge(await playRow(stage, row, row === first ? endOld : null))) hasFailed = true;
      if (paths) await must(pair.first, "lbctl property unset service-watch-paths");
    }
    return hasFailed
      ? (/^evidence: .*/m.exec(keepEvidence(pair.lab.collectEvidence()))?.[0] ?? "")
      : "";
  } finally {
    for (const close of closers) close();
    await pair.lab.close();
  }
}

/** `endOld` ends the row's fault, if that has begun already. */
async function playRow(
  stage: Stage,
  row: Row,
  endOld: (() => Promise<unknown>) | null,
): Promise<RowRecord> {
  const { pair, site, ratings } = stage;
  const [beganAt, mailsBefore, starts] = [
    monotonicMs(),
    stage.mails.length,
    countAddressStarts(pair),
  ];
  await site.sendEvery(row.gapMs);
  if (endOld === null) await pause(Math.max(BEFORE.ms, BEFORE.requests * row.gapMs));
  const fromAt = monotonicMs();
  const end = endOld ?? (await row.strike(stage));
  await pause(row.withinMs);
  const [shown, doctor] = await Promise.all([
    Promise.all(pair.lab.hosts.map((host) => readShown(host, ratings))),
    endOld === null ? "" : run(pair.first, "lbctl doctor 2>&1").then(({ stdout }) => stdout),
    pause(HELD_MS),
  ]);
  const untilAt = monotonicMs();
  await end();
  await untilOver(stage, { untilAt, mailsBefore });
  return {
    ...{ row, shown, doctor, fault: { fromAt, untilAt } },
    requests: [...site.requests],
    looks: ratings.looks.filter(({ at }) => at >= beganAt),
    mails: stage.mails.slice(mailsBefore),
    moves: countAddressStarts(pair) - starts,
  };
}

async function readShown(host: Host, { latest }: Ratings): Promise<Shown> {
  const status = latest.get(host.name);
  const text = (await run(host, "lbctl status 2>&1")).stdout;
  const exitStatus = (await run(host, "lbctl mon -s --critical")).status;
  const metrics = (await run(host, "lbctl metrics")).stdout;
  return { node: host.name, text, status, exitStatus, metrics };
}

/** Waits until clients are served, both hosts say so, and the end was mailed if the start was. */
async function untilOver(
  { site, ratings, mails }: Stage,
  { untilAt, mailsBefore }: { untilAt: number; mailsBefore: number },
): Promise<void> {
  const awaitsMail = mails.length > mailsBefore;
  const isOver = (): boolean =>
    site.requests.slice(-3).every(({ at, ok }) => ok && at > untilAt) &&
    ratings.looks.slice(-4).every(({ at, claim }) => at > untilAt && claim === "served") &&
    (!awaitsMail || mails.some(({ at }) => at > untilAt));
  while (!isOver() && monotonicMs() < untilAt + END_WITHIN_MS) await pause(POLL_MS);
  await pause(AFTER_MS);
}

function followMails(receivers: Receivers) {
  const mails: { at: number; subject: string }[] = [];
  const timer = setInterval(() => {
    const subjects = receivers.mails().match(/(?<=^Subject: ).*(?:\n[ \t].*)*/gm) ?? [];
    for (const subject of subjects.slice(mails.length)) {
      mails.push({ at: monotonicMs(), subject: subject.replaceAll("\n", "") });
    }
  }, POLL_MS);
  return { mails, close: () => clearInterval(timer) };
}

/** By the agents' logs, so that a move and its return between two looks count too. */
function countAddressStarts({ lab }: Pair): number {
  const isStart = /"operationFinished".*"virtual_ip".*"operation":"(?:start|migrate_from)"/;
  return lab.hosts
    .flatMap((host) => (host.readFile("/var/log/lb-cluster/agent.log") ?? "").split("\n"))
    .filter((line) => isStart.test(line)).length;
}
