import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { readText } from "../../../resource-agents/host-checks/read-files.ts";
import type { WatchdogFacts } from "../../core/model/index.ts";

const DEVICES = "/dev";
const FACTS_OF_DEVICES = "/sys/class/watchdog";
/** The first device has a name of its own, beside `watchdog0`. */
const FIRST = { short: "watchdog", long: "watchdog0" } as const;
/** Bit of `options`: a close without a goodbye leaves the watchdog running (WDIOF_MAGICCLOSE). */
const MAGIC_CLOSE = 0x100;

/**
 * Reads the kernel's facts about a watchdog, without opening it. A pipe has its `timeout`, in
 * seconds, beside it.
 */
export function readWatchdog(device: string): WatchdogFacts {
  const folder = factsFolderOf(device);
  const refuse = (why: string): WatchdogFacts => ({ timeoutMs: 0, problem: `${device}: ${why}` });
  if (!existsSync(device)) return refuse("does not exist; expected a watchdog");
  const timeoutS = Number(readFact(folder, "timeout"));
  if (!Number.isInteger(timeoutS) || timeoutS <= 0) {
    return refuse(`no timeout is known; expected seconds in ${join(folder, "timeout")}`);
  }
  if (readFact(folder, "nowayout") === "1") {
    return refuse("cannot be stopped (nowayout), so each stop of lb-agent would reset the host");
  }
  const options = readFact(folder, "options");
  if (options !== "" && (Number(options) & MAGIC_CLOSE) === 0) {
    return refuse("stops when it is closed, so the end of lb-agent would not reset the host");
  }
  return { timeoutMs: timeoutS * 1000, problem: "" };
}

/** True for a device node; false for a pipe that stands in for one. */
export function isDevice(path: string): boolean {
  return dirname(path) === DEVICES;
}

function factsFolderOf(device: string): string {
  if (!isDevice(device)) return dirname(device);
  const name = basename(device);
  return join(FACTS_OF_DEVICES, name === FIRST.short ? FIRST.long : name);
}

/** "" if the kernel does not provide it, as older ones do not. */
function readFact(folder: string, name: string): string {
  return readText(join(folder, name)).trim();
}
