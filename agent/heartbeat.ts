// The heartbeat process, lb-heartbeat: started by the agent, doing nothing but heartbeats and
// leases. It is run with realtime priority as a whole, so nothing slow may come in here.
//
//   waiting ──configure──▶ running ──leave, end of input, SIGTERM──▶ leaving ──farewells──▶ gone
//
// With addresses that nobody can take, it outlives its agent until the next one's process sends
// SIGUSR2 (docs/develop/ownership.md#without-an-agent-the-guard-keeps-the-address).

import { splitLines } from "../linux/helper-process.ts";
import {
  type Configure,
  fatal,
  type RunningHeartbeat,
  report,
  runHeartbeat,
} from "./run-heartbeat.ts";
import { nameProcess, tuneEngine } from "./shell/engine-settings.ts";
import { endGuard, pauseOptimizer, requestRealtime } from "./shell/heartbeat/index.ts";
import { HEARTBEAT_LINE_MAX, parseHeartbeatCommand } from "./wire/index.ts";

const UNSETTLING: ReadonlySet<string> = new Set(["configure", "holdLease", "releaseLease"]);
/** The shortest token timeout that outlasts a run of V8's optimizer (base/v8-settings.ts). */
const OPTIMIZED_FROM_MS = 500;

type Task = (heartbeat: RunningHeartbeat) => void;

function main(): void {
  nameProcess("lb-heartbeat");
  tuneEngine("heartbeatStart");
  const scheduling = requestRealtime();
  let running: RunningHeartbeat | null = null;
  /** What has come while the previous guard was ending; null: not configured yet. */
  let waiting: Task[] | null = null;
  const run = (task: Task): void => void (running === null ? waiting?.push(task) : task(running));
  const end = (how: Parameters<RunningHeartbeat["end"]>[0]) =>
    waiting === null ? process.exit(0) : run((heartbeat) => heartbeat.end(how));
  const begin = async (configure: Configure): Promise<void> => {
    waiting = [];
    if (configure.config.tokenTimeoutMs < OPTIMIZED_FROM_MS) tuneEngine("heartbeatShortTimeout");
    // Two guards never renew one address.
    if (configure.runFolder !== undefined) await endGuard(configure.runFolder, "SIGUSR2");
    running = runHeartbeat(configure, scheduling);
    for (const task of waiting.splice(0)) run(task);
  };
  splitLines(process.stdin, HEARTBEAT_LINE_MAX, {
    onLine: (line) => {
      const command = parseHeartbeatCommand(line);
      if (command === null) return report({ kind: "warning", text: "command not understood" });
      if (UNSETTLING.has(command.kind)) pauseOptimizer("settling");
      if (waiting === null && command.kind === "configure") void begin(command);
      else run((heartbeat) => heartbeat.perform(command));
    },
    onTooLong: () => fatal(`command line: longer than ${HEARTBEAT_LINE_MAX} characters`),
    onEnd: () => end("inputEnded"),
  });
  process.on("SIGTERM", () => end("terminated"));
  process.on("SIGUSR2", () => end("replaced"));
  // A terminal sends these to the whole group: the agent leaves cleanly and tells this process.
  process.on("SIGINT", () => {});
  process.on("SIGHUP", () => {});
  process.on("uncaughtException", (error) => fatal(`heartbeat: ${error.stack ?? error.message}`));
}

main();
