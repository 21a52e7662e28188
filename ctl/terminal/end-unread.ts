/** Ends a command that prints indefinitely when the reader of its pipe has gone. */

import { fstatSync } from "node:fs";
import { startBeside } from "../host/own-process.ts";
import { isClosedPipe } from "./finish-unread.ts";

const OUTPUT = 1;

/**
 * Ends this process, as a write would, once its output has no reader: `lbctl timeline --follow |
 * head -3` has read enough long before there is something new to write. Returns at once. Node.js
 * cannot check whether a pipe has a reader, but `tail` can: it then ends by SIGPIPE. Without
 * `tail`, the next write ends the command.
 */
export function endWhenUnread(): void {
  if (process.stdout.listeners("error").includes(endAtClosedPipe)) return;
  process.stdout.on("error", endAtClosedPipe);
  if (!fstatSync(OUTPUT).isFIFO()) return;
  const words = ["-f", `--pid=${process.pid}`, "/dev/null"];
  const tail = startBeside("tail", words, { stdio: ["ignore", OUTPUT, "ignore"] });
  tail.on("exit", (_status, signal) => {
    if (signal === "SIGPIPE") process.exit(0);
  });
  // `tail` would otherwise keep the pipe open.
  process.once("exit", () => tail.kill());
}

function endAtClosedPipe(error: Error): void {
  if (isClosedPipe(error)) process.exit(0);
}
