/** Reports of the heartbeat process to the agent. */
import type { HeartbeatReport } from "./core/model/index.ts";
import { openOutput } from "./shell/heartbeat/index.ts";
import { encodeHeartbeatLine } from "./wire/index.ts";

/** Limit of unread output. Beyond it, periodic reports are dropped. */
const OUTPUT_BYTES_MAX = 1024 * 1024;

/** The same for relayed messages: they are sent again, and must not keep a ping waiting. */
const RELAYED_BYTES_MAX = 64 * 1024;

const output = openOutput();

/** Sends a report. Periodic reports are dropped while the agent is not reading. */
export function report(line: HeartbeatReport): void {
  const isDispensable = ["counters", "peerFacts", "packetsRefused"].includes(line.kind);
  if (isDispensable && output.writableLength > OUTPUT_BYTES_MAX) return;
  if (line.kind === "relayed" && output.writableLength > RELAYED_BYTES_MAX) return;
  output.write(encodeHeartbeatLine(line));
}

/** Reports a fatal error to the agent, and ends the process. */
export function fatal(text: string): void {
  report({ kind: "fatal", text });
  exitAfterReports(1);
  setTimeout(() => process.exit(1), 500).unref();
}

/** Ends the process once the last report is out. */
export function exitAfterReports(status: number): void {
  output.end(() => process.exit(status));
}
