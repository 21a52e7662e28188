import type { Instant } from "../../../../base/index.ts";
import {
  type Cib,
  KEPT_BY,
  type NameValues,
  type SchedulerInput,
  withContents,
} from "../../model/index.ts";
import { indexTargets } from "../constraint-targets.ts";
import { isPromotable, onlyOf } from "../fact-questions.ts";
import type { Facts, Resource } from "../facts.ts";
import { ROLE } from "../role.ts";
import { readOptions } from "../values/cluster-options.ts";
import { resolveValues } from "../values/value-sets.ts";
import { readColocations } from "./constraints/read-colocations.ts";
import { readLocations } from "./constraints/read-locations.ts";
import { applyThresholds } from "./history/apply-failcounts.ts";
import { readHistories, sumUp } from "./history/read-histories.ts";
import { applyLock } from "./history/shutdown-locks.ts";
import { readNodes } from "./read-nodes.ts";
import { readResources } from "./read-resources.ts";
import { markUnclean, type Reading, unmanage } from "./reading.ts";

/** Reads nodes, resources and histories: enough to describe the present state. */
export function readPresent(input: SchedulerInput): Reading {
  const { cib, now, wallNowMs, histories } = input;
  const rechecks: Instant[] = [];
  const nowS = wallNowMs === undefined ? null : Math.floor(wallNowMs / 1000);
  const onChangeAt = (timeS: number): void => {
    if (nowS !== null && timeS > nowS) rechecks.push(now + (timeS - nowS) * 1000);
  };
  const context = { nowS, onChangeAt };
  const properties = resolveValues([[cib.properties, cib.propertySets]], context);
  const options = readOptions(properties, input);
  const known = histories.flatMap(({ resources }) => resources);
  const isForeign =
    input.nodes.some(({ isMember }) => isMember !== undefined) ||
    known.some(({ records }) => records.some(({ pacemaker }) => pacemaker !== undefined));
  const reading: Reading = {
    cib,
    options,
    isQuorate: input.isQuorate,
    isForeign,
    now,
    nowS,
    context,
    nodes: readNodes(input, { options, isForeign, context }),
    resources: [],
    primitives: [],
    byId: new Map(),
    histories: [],
    colocations: [],
    hasFenceDevice: false,
    usesUnfencing: usesUnfencing(cib),
    rechecks,
  };
  readResources(reading);
  // A device that is no longer configured can still fence as long as a history knows it.
  reading.hasFenceDevice =
    options.hasWatchdog ||
    reading.primitives.some(({ isFenceDevice }) => isFenceDevice) ||
    known.some(({ lastCall }) => lastCall?.agent.standard === "stonith");
  readHistories(reading, input);
  return reading;
}

/** Adds the constraints, and all that the present state means for a plan. Ends the reading. */
export function completeFacts(reading: Reading): Facts {
  const targets = indexTargets(reading);
  const lacksDevice = reading.options.isFencingEnabled && !reading.hasFenceDevice;
  readLocations(reading, targets);
  for (const resource of reading.primitives) {
    applyLock(reading, resource);
    const { isManaged, settings, runningOn } = resource;
    if (isManaged && settings.stickiness > 0) resource.sticksTo = onlyOf(runningOn);
    if (isManaged && lacksDevice) unmanage(resource, KEPT_BY.noFenceDevice);
  }
  for (const resource of reading.primitives.filter(({ isManaged }) => isManaged)) {
    if (resource.role === ROLE.started && isPromotable(resource)) resource.role = ROLE.unpromoted;
    fenceUnreachable(resource);
  }
  for (const resource of reading.resources) sumUp(resource);
  applyThresholds(reading);
  readColocations(reading, targets);
  return reading;
}

/** A node that does not answer has to be fenced if a resource must be stopped there. */
function fenceUnreachable({ id, runningOn, leftBehindOn, demands }: Resource): void {
  const stops = demands.filter(({ task }) => task === "stop").map(({ node }) => node);
  for (const node of [...stops, ...leftBehindOn, ...runningOn]) {
    if (!node.isOnline) markUnclean(node, `${id} has to be stopped there and cannot be`);
  }
}

function usesUnfencing(cib: Cib): boolean {
  const defaults = { meta: cib.resourceDefaults, metaSets: cib.resourceDefaultSets };
  const says = (meta: NameValues): boolean =>
    meta["provides"] === "unfencing" || meta["requires"] === "unfencing";
  return [...cib.resources.flatMap(withContents), ...(cib.templates ?? []), defaults].some(
    ({ meta, metaSets }) => says(meta) || metaSets?.some(({ values }) => says(values)),
  );
}
