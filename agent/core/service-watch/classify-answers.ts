/** Sorts the answers of a server into successes, proven errors and errors that prove nothing. */

import type { Prober } from "./prober-state.ts";
import { judgePart } from "./proofs.ts";
import { describeErring } from "./server-parts.ts";
import type { TrafficSample } from "./traffic.ts";

const LOST: readonly string[] = ["notFound", "missing"];

/**
 * Only a probe can tell what some statuses mean: a 404 is a failure where files have been lost,
 * so is an abandoned request where bodies hang, and a 503 is none during
 * planned maintenance. `judgePart` decides which errors are those of the server.
 */
export function classifyAnswers(prober: Prober, server: TrafficSample["servers"][number]) {
  const own = [...prober.turns.values()].filter(
    ({ probe, told }) =>
      probe.subject.resource === server.resource && told && told.outcome !== "ok",
  );
  let { good, bad } = server;
  const parts = server.parts.map((part) => {
    const turns = own.filter(({ probe }) => part.name === "" || probe.parts?.includes(part.name));
    const isLost = turns.some(
      ({ told, wasFound }) => wasFound && LOST.includes(told?.outcome ?? ""),
    );
    const lost = isLost ? (part.notFound ?? 0) : 0;
    const isPlanned = turns.some(({ told }) => told?.outcome === "maintenance");
    const planned = isPlanned ? part.bad : 0;
    const isHung = turns.some((one) => one.bad?.isOfSize);
    const hung = isHung ? (part.abandoned ?? 0) : 0;
    const errors = part.bad - planned + (planned > 0 ? 0 : (part.unproven ?? 0));
    const verdict = errors === 0 ? "all" : judgeErrors(prober, server.resource, part.name);
    const proven = { all: errors, counted: part.bad - planned, mixed: 0, none: 0 }[verdict];
    good -= lost;
    bad += lost + hung + proven - part.bad;
    const { errors: all = 0, errorsOfServed = 0 } = part.proxied ?? {};
    const failed = isPlanned || verdict === "none" ? 0 : verdict === "mixed" ? errorsOfServed : all;
    const proxied = part.proxied && { ...part.proxied, errors: failed };
    return {
      ...part,
      ...(proxied && { proxied }),
      bad: proven + lost + hung,
      unproven: errors - proven,
    };
  });
  return { ...server, good: Math.max(0, good), bad: Math.max(0, bad), parts };
}

function judgeErrors({ context, turns, traffic, failing }: Prober, resource: string, part: string) {
  const own = (traffic?.watched ?? []).filter((one) => one.resource === resource);
  // A host that has just got the address knows no client yet. The other host has served them,
  // unless it had such errors too.
  const isNew = own.some(({ meter }) => meter.usual > 0 && meter.intervals.every((n) => !n.good));
  const served = [...own.filter(({ meter }) => meter.goodAt !== null), ...failing].flatMap((one) =>
    one.resource === resource ? (one.part ?? []) : [],
  );
  const facts = describeErring(context, [...turns.values()], { resource, part, served });
  const verdict = judgePart(facts);
  return isNew && verdict === "counted" && !traffic?.began.hadUnproven ? "all" : verdict;
}
