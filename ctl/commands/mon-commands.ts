/** `lbctl mon`: the status as crm_mon shows it, once, as one line, or live. */
import { hideSecrets, visibleLine } from "../../base/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, EXIT, orError } from "../ctl-error.ts";
import { thresholdsOf } from "../render/configuration/render-config.ts";
import { type MonOptions, renderMon, renderMonLine } from "../render/status/render-mon.ts";
import type { Session } from "../session.ts";
import { inLines } from "../shown-facts.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT } from "./command-kit.ts";
import { followStatus } from "./wait-until-stable.ts";

export const MON_COMMAND: CommandSpec = {
  name: "mon",
  summary: "show the cluster as crm_mon does; without -1, keep showing changes",
  options: [
    ["-1, --one-shot", "show once and exit"],
    ["-r, --inactive", "also show inactive resources"],
    ["-o, --operations", "also show the operation history"],
    ["-f, --failcounts", "also show failcounts"],
    ["-n, --group-by-node", "group resources by node"],
    ["-A, --show-node-attributes", "also show node attributes"],
    ["-t, --timing-details", "also show when operations ran"],
    ["-s, --simple-status", "one line for monitoring systems"],
    FORMAT,
  ],
  run: runMon,
};

async function runMon(call: Call): Promise<void> {
  const { terminal } = call;
  const chosen: Omit<MonOptions, "thresholds"> = {
    withInactive: call.has("inactive"),
    withOperations: call.has("operations"),
    withFailcounts: call.has("failcounts"),
    isByNode: call.has("groupByNode"),
    withAttributes: call.has("showNodeAttributes"),
    withTiming: call.has("timingDetails"),
  };
  const isLine = call.has("simpleStatus");
  const isOnce = call.has("oneShot") || call.isJson();
  if (!isLine && !isOnce && terminal.isDrawable === true) {
    const { showLive } = await import("./live-page.ts");
    return showLive(call, chosen);
  }
  const readOptions = async (agent: AgentClient): Promise<MonOptions> => {
    return { ...chosen, thresholds: thresholdsOf(await agent.getCib()) };
  };
  if (isLine) return showLine(call);
  if (isOnce) {
    return call.withAgent(async (agent) => {
      const [shown, status] = [await readOptions(agent), await agent.getStatus()];
      call.show(status, (facts) => renderMon(facts, shown));
    });
  }
  return followStatus(call, async (agent) => {
    const shown = await readOptions(agent);
    return (status) => terminal.out(`${renderMon(inLines(hideSecrets(status)), shown)}\n`);
  });
}

/** Monitoring systems read the line from the standard output alone, whatever the exit status. */
async function showLine(session: Session): Promise<void> {
  const status = await orError(session.withAgent((agent) => agent.getStatus()));
  if (status instanceof CtlError) {
    session.terminal.out(`CLUSTER UNKNOWN: ${visibleLine(status.message)}`);
    throw new CtlError(status.exitCode);
  }
  const { line, isOk } = renderMonLine(inLines(status));
  session.terminal.out(line);
  if (!isOk) throw new CtlError(EXIT.failed);
}
