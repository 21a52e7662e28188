/** Outages in which all resources ran, and the service watch saw that clients were not served. */
import {
  type ClusterEvent,
  parseServiceCause,
  type ResourceId,
  type ServiceOutcome,
  type WatchTarget,
} from "../model/index.ts";
import { numberOf } from "./operation-end.ts";
import type { Outage } from "./outage.ts";

/** Subjects that an earlier release probed only after another probe had raised a doubt. */
const ASKED_IN_DOUBT: ReadonlySet<WatchTarget["kind"]> = new Set([
  "clients",
  "largePackets",
  "workers",
]);
/** Time in which a fault raises that doubt: a turn of the questions, and a late answer. */
const UNNOTICED_MS = 3000;
/** Clients may be served for this long before the watch knows it. */
const END_UNSURE_MS = 500;
/** Faults that give no answer. TCP repeats a request after a second, so the last ones succeed. */
const SILENT: ReadonlySet<ServiceOutcome> = new Set([
  "noAnswer",
  "noNeighbour",
  "noRoute",
  "dropped",
]);
const REPEAT_MS = 1000;

/** An outage so far. */
interface Unserved {
  readonly began: ClusterEvent;
  readonly fromWallMs: number;
  readonly end: { readonly by: ClusterEvent; readonly atWallMs: number } | null;
}

/** Finds these outages in ordered events. `address`: the resource that clients connect to. */
export function findUnserved(
  events: readonly ClusterEvent[],
  address: ResourceId | null,
): readonly Outage[] {
  const all: Unserved[] = [];
  for (const event of events) {
    const last = all.at(-1);
    if (event.code === "clientsUnserved") {
      if (last !== undefined && goesOn(last, event)) all.splice(-1, 1, { ...last, end: null });
      else all.push(begin(event, last));
    } else if (last !== undefined && endsWith(last, event)) {
      const atWallMs = Math.max(last.fromWallMs, event.atWallMs - numberOf(event, "servedMsAgo"));
      all.splice(-1, 1, { ...last, end: { by: event, atWallMs } });
    }
  }
  return all.map((one) => toOutage(one, address));
}

/** True when a fault had begun before the former one was over. */
function goesOn({ end }: Unserved, event: ClusterEvent): boolean {
  return end === null || failedAtMs(event) <= end.atWallMs + END_UNSURE_MS;
}

/** Agents that restart forget an outage. It ends with the ring, unless its end is told later. */
function endsWith({ end }: Unserved, { code }: ClusterEvent): boolean {
  if (code === "clientsServed") return end?.by.code !== "clientsServed";
  return code === "ringChanged" && end === null;
}

function begin(began: ClusterEvent, before: Unserved | undefined): Unserved {
  const cause = parseServiceCause(began.fields);
  // Where packets are lost, one good answer proves nothing.
  const isLate =
    cause !== null &&
    began.fields["clients"] === undefined &&
    (ASKED_IN_DOUBT.has(cause.subject.kind) || cause.outcome === "lossy");
  const goodMsAgo = Math.max(numberOf(began, "servedMsAgo"), numberOf(began, "failedMsAgo"));
  const goodAtMs = isLate ? failedAtMs(began) - UNNOTICED_MS : began.atWallMs - goodMsAgo;
  return { began, fromWallMs: Math.max(goodAtMs, before?.end?.atWallMs ?? goodAtMs), end: null };
}

function toOutage({ began, fromWallMs, end }: Unserved, address: ResourceId | null): Outage {
  const { node = began.node, resource = "" } = began.fields;
  const cause = parseServiceCause(began.fields);
  const isPartial =
    began.fields["clients"] === "some" ||
    cause?.outcome === "lossy" ||
    cause?.subject.kind === "workers";
  const repeatMs = cause !== null && SILENT.has(cause.outcome) ? REPEAT_MS : 0;
  const unseenMs = Math.max(0, failedAtMs(began) - fromWallMs);
  const wholeMs = end === null ? unseenMs : end.atWallMs - fromWallMs;
  return {
    resource: address ?? resource,
    node,
    fromWallMs,
    untilWallMs: end?.atWallMs ?? null,
    unsureMs: isPartial ? wholeMs : Math.min(wholeMs, unseenMs + repeatMs + END_UNSURE_MS),
    shownBy: began.id,
    endedBy: end?.by.id ?? null,
  };
}

function failedAtMs(event: ClusterEvent): number {
  return event.atWallMs - numberOf(event, "failedMsAgo");
}
