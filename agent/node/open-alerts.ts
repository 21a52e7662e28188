/** Calls alert agents for events, independently of the cluster's own work. */

import { join } from "node:path";
import { earlier, shownValue } from "../../base/index.ts";
import {
  type AlertsEvent,
  lineOf,
  listCalls,
  listSilent,
  NO_ALERTS,
  stepAlerts,
} from "../core/agent/index.ts";
import { readDurationMs, readText } from "../core/configuration/index.ts";
import type { AlertCall, AlertTest, Finding } from "../core/model/index.ts";
import type { Driver } from "../driver/index.ts";

import { type AlertPorts, runAlert } from "../shell/run-alert.ts";
import type { NodeSettings } from "./node-parts.ts";

const TIMEOUT_MS = 30_000;
/** The status can change without an event, as when a move makes no progress. */
const RATED_EVERY_MS = 10_000;
const TIMESTAMP_FORMAT = "%H:%M:%S.%06N";

export interface OpenAlerts {
  /** Alerts that keep failing on this node. */
  readonly findings: () => readonly Finding[];
  /** Calls each recipient of an alert, or of all, and returns a line for each. */
  readonly test: (id: string) => Promise<readonly AlertTest[]>;
}

interface AlertParts {
  readonly settings: Pick<NodeSettings, "start" | "programFolder" | "boundary"> & {
    readonly events: Pick<NodeSettings["events"], "onKept">;
    readonly log: Pick<NodeSettings["log"], "write">;
  };
  readonly driver: Pick<Driver, "state"> | null;
  readonly isEnding: boolean;
}

/** Subscribes to the events of the journal. */
export function openAlerts(parts: AlertParts): OpenAlerts {
  const { start, events, programFolder, log, boundary } = parts.settings;
  const ports: AlertPorts = {
    cluster: start.config.clusterName,
    node: start.localNode,
    programFolder,
    toolsFolder: join(programFolder, "attribute-tools"),
  };
  let alerts = NO_ALERTS;
  let timer: NodeJS.Timeout | undefined;
  const take = (event: AlertsEvent): void => {
    const agent = parts.driver?.state();
    if (agent === undefined || parts.isEnding) return;
    const now = Math.floor(performance.now());
    const next = stepAlerts(alerts, event, { agent, now });
    alerts = next.alerts;
    clearTimeout(timer);
    const wakeAt = earlier(next.wakeAt, next.isWatching ? now + RATED_EVERY_MS : null);
    if (wakeAt !== null) {
      timer = setTimeout(() => step({ kind: "timePassed" }), wakeAt - now).unref();
    }
    for (const note of next.notes)
      log.write({ level: "info", event: "findingMailed", fields: { ...note } });
    for (const call of next.calls) void run(call);
  };
  // Each event is tried, also during a backoff: the next alert may be the one that matters.
  const step = (event: AlertsEvent): void => boundary.run("alerts", () => take(event));
  const run = async (call: AlertCall): Promise<void> => {
    const { isOk, said } = await runAlert(withSettings(call), ports);
    const fields = { alert: call.alert.id, recipient: call.recipient?.id ?? "", problem: said };
    if (!isOk) log.write({ level: "warning", event: "alertFailed", fields });
    step({ kind: "ended", line: lineOf(call), problem: isOk ? "" : said || "no reason given" });
  };
  events.onKept((kept) => step({ kind: "happened", events: kept }));
  return {
    findings: () => boundary.run("alerts", () => listSilent(alerts)) ?? [],
    test: async (id) => {
      const agent = parts.driver?.state();
      const calls = agent === undefined ? [] : listCalls(agent, id, Date.now());
      return Promise.all(
        calls.map(async (call) => {
          const { alert, recipient } = call;
          const value = shownValue("value", recipient?.value ?? "");
          const to = recipient === null ? alert.path : `${value} (${alert.path})`;
          return { to, ...(await runAlert(withSettings(call), ports)) };
        }),
      );
    },
  };
}

function withSettings(call: AlertCall) {
  const meta = { ...call.alert.meta, ...call.recipient?.meta };
  return {
    ...call,
    timeoutMs: readDurationMs(meta, "timeout", TIMEOUT_MS),
    timestampFormat: readText(meta, "timestamp-format") ?? TIMESTAMP_FORMAT,
  };
}
