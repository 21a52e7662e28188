/** The promises about messages in a long fault: each outage is told, and none comes in vain. */
import { TOLD_WITHIN } from "../../support/rating/judge-rating.ts";
import { monotonicMs, pause, wallToMonotonicMs } from "../index.ts";
import { HOOK, MAIL_SERVER, openReceivers, type Receivers } from "../pair/alert-receivers.ts";
import { must } from "../pair/pair.ts";
import type { FaultName } from "./faults.ts";
import type { RowJudge, RowRecord } from "./run-row.ts";

/** An outage of this length has to be told at some time. */
const WORTH_TELLING_MS = 10_000;
/** The last message may wait for a retry. */
const END_WITHIN_MS = 90_000;
/** A host with one of these cannot start the program that sends a message. */
const SILENCING: readonly FaultName[] = ["no-forks", "no-descriptors", "paused-host"];

interface Message {
  readonly at: number;
  readonly title: string;
  readonly kind: "start" | "doubt" | "end" | "other";
}

/** Returns a judge with a mail server and a webhook of its own, for one row at a time. */
export function openAlarmJudge(): RowJudge {
  let receivers: Receivers | null = null;
  return {
    prepare: async (pair) => {
      receivers = await openReceivers(pair.lab);
      await must(
        pair.first,
        `set -e; lbctl alert create id=hook path=webhook
        lbctl alert recipient add hook value=${HOOK}
        lbctl alert create id=mail path=mail options server=${MAIL_SERVER}
        lbctl alert recipient add mail value=ops@example.com`,
      );
    },
    judge: async (record) => {
      const opened = receivers;
      if (opened === null) return ["the alarms were not prepared"];
      const find = () => findProblems(record, opened);
      const endsAt = monotonicMs() + END_WITHIN_MS;
      while (find().length > 0 && monotonicMs() < endsAt) await pause(1000);
      for (const { at, title } of listMessages(opened))
        console.log(`      ${((at - record.fault.fromAt) / 1000).toFixed(1)} s: ${title}`);
      const problems = find();
      opened.close();
      return problems;
    },
  };
}

function listMessages(receivers: Receivers): readonly Message[] {
  const offsetMs = wallToMonotonicMs();
  return receivers.posts().map(({ title: given, arrivedAtMs }) => {
    const title = String(given);
    const kinds = [
      ["start", /: clients are not served/],
      ["doubt", /: clients may not be served/],
      ["end", /: clients (?:are served|were )/],
    ] as const;
    const [kind = "other"] = kinds.find(([, form]) => form.test(title)) ?? [];
    return { at: Number(arrivedAtMs) + offsetMs, title, kind };
  });
}

function findProblems({ row, pairDown }: RowRecord, receivers: Receivers): readonly string[] {
  const told = listMessages(receivers).filter(({ kind }) => kind !== "other");
  const canSend = row.hits !== "both" || !SILENCING.includes(row.fault);
  const untold = pairDown.flatMap(({ fromAt, untilAt }) => {
    const after = told.filter(({ at }) => at >= fromAt);
    const outage = `an outage of ${Math.round((untilAt - fromAt) / 1000)} s`;
    if (untilAt - fromAt >= WORTH_TELLING_MS && after.length === 0) return `${outage} was not told`;
    const isTimely = after.some(({ at, kind }) => kind !== "end" && at <= fromAt + TOLD_WITHIN.ms);
    const isDue = canSend && untilAt - fromAt >= TOLD_WITHIN.ms;
    return isDue && !isTimely ? `${outage} was not told within ${TOLD_WITHIN.ms / 1000} s` : [];
  });
  const starts = told.filter(({ kind }) => kind === "start");
  const vain = starts.filter(({ at }) => !pairDown.some(({ fromAt }) => fromAt <= at));
  const mails = receivers.mails().match(/^Subject: \S+ clients /gm)?.length ?? 0;
  return [
    ...untold,
    ...vain.map(({ title }) => `a false alarm: ${title}`),
    ...((told.at(-1)?.kind ?? "end") === "end" ? [] : ["the end of the outage was not told"]),
    ...(starts.length > pairDown.length
      ? [`${starts.length} alarms for ${pairDown.length} outages`]
      : []),
    ...(told.length > 0 && mails === 0 ? ["the webhook was told, and no mail came"] : []),
  ];
}
