/** Commands that keep printing until they are stopped, in a pipe whose reader has gone. */
import { spawn } from "node:child_process";
import { fstatSync } from "node:fs";
import { isClosedPipe } from "./finish-unread.ts";

const OUTPUT = 1;

/**
 * Ends this process, as a write would, once its output has no reader: `lbctl timeline --follow |
 * head -3` has read enough long before there is something new to write. Returns at once. Node.js
 * cannot ask whether a pipe is read, and `tail` does: it ends by SIGPIPE then. Without it, the next
 * write ends the command.
 */
export function endWhenUnread(): void {
  if (process.stdout.listeners("error").includes(endAtClosedPipe)) return;
  process.stdout.on("error", endAtClosedPipe);
  if (!fstatSync(OUTPUT).isFIFO()) return;
  const words = ["-f", `--pid=${process.pid}`, "/dev/null"];
  const tail = spawn("tail", words, { stdio: ["ignore", OUTPUT, "ignore"] });
  tail.on("error", () => {}); // Not installed.
  tail.on("exit", (_status, signal) => {
    if (signal === "SIGPIPE") process.exit(0);
  });
  tail.unref();
  // It holds the pipe open, too.
  process.once("exit", () => tail.kill());
}

function endAtClosedPipe(error: Error): void {
  if (isClosedPipe(error)) process.exit(0);
}
