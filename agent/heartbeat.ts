// The heartbeat process, lb-heartbeat: started by the agent, doing nothing but heartbeats and
// leases. It is run with realtime priority as a whole, so nothing slow may come in here.
//
//   waiting ──configure──▶ running ──leave, end of input, SIGTERM──▶ leaving ──farewells──▶ gone

import { setFlagsFromString } from "node:v8";
import { splitLines } from "../resource-agents/helper-process.ts";
import type { HeartbeatDriver } from "./driver/index.ts";
import { fatal, report, runHeartbeat } from "./run-heartbeat.ts";
import { requestRealtime } from "./shell/heartbeat/index.ts";
import { HEARTBEAT_LINE_MAX, parseHeartbeatCommand } from "./wire/index.ts";

/**
 * Flag that makes V8 optimize early, not only after minutes, the code that runs ten times a second.
 * It is set here because, on the command line, a flag unknown to another V8 would keep the process
 * from starting.
 */
const EARLY_COMPILE_FLAG = process.versions.v8.startsWith("11.")
  ? "--interrupt-budget=5000"
  : "--invocation-count-for-turbofan=300";

function main(): void {
  setFlagsFromString(EARLY_COMPILE_FLAG);
  const scheduling = requestRealtime();
  let driver: HeartbeatDriver | null = null;
  const end = (how: "inputEnded" | "terminated") =>
    driver === null ? process.exit(0) : driver.end(how);
  splitLines(process.stdin, HEARTBEAT_LINE_MAX, {
    onLine: (line) => {
      const command = parseHeartbeatCommand(line);
      if (command === null) return report({ kind: "warning", text: "command not understood" });
      if (driver !== null) return driver.perform(command);
      if (command.kind === "configure") driver = runHeartbeat(command, scheduling);
    },
    onTooLong: () => fatal(`command line: longer than ${HEARTBEAT_LINE_MAX} characters`),
    onEnd: () => end("inputEnded"),
  });
  process.on("SIGTERM", () => end("terminated"));
  // A terminal sends these to the whole group: the agent leaves cleanly and tells this process.
  process.on("SIGINT", () => {});
  process.on("SIGHUP", () => {});
  process.on("uncaughtException", (error) => fatal(`heartbeat: ${error.stack ?? error.message}`));
}

main();
