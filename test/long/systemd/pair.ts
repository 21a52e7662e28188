import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import { activeNode, type Status } from "../../drill/status.ts";
import { monotonicMs, pause, pollPauseMs } from "../../lab/clock.ts";
import { orderedCommands, type ServerName, warmCommands } from "../../lab/guide-commands.ts";
import { askStatus } from "../../lab/pair/watch-status.ts";
import type { Machine } from "./machine.ts";
import type { Recorder } from "./recorder.ts";

/** Whether the server follows the address, or runs on both hosts. */
export type Form = "ordered" | "warm";

/** The machines, what the client sees, and where to say what is done. */
export interface Pair {
  readonly machines: readonly [Machine, Machine];
  readonly recorder: Recorder;
  /** See `TwoMachines`. */
  readonly makeThird?: () => Machine;
  readonly form: Form;
  readonly say: (line: string) => void;
  /** How often a step repeats what it times. Absent: once. */
  readonly runs?: number;
}

/** The machines in their parts. */
export interface Parts {
  readonly active: Machine;
  readonly passive: Machine;
}

/** For what waits for an event, on a machine that may be busy with other things. */
export const LIMIT_MS = 180_000;
/** The same for a command of lbctl, in seconds. */
export const WAIT = `--wait=${LIMIT_MS / 1000}`;
const POLL_MS = 100;
const POLL_MOST_MS = 250;

/** Builds the cluster by lbctl alone, started and enabled by systemd; throws when it is not. */
export async function foundCluster(pair: Pair): Promise<void> {
  const [first] = pair.machines;
  await setUpCluster(pair);
  for (const machine of pair.machines) await show(pair, machine, "lbctl cluster enable");
  await Promise.all(pair.machines.map((machine) => show(pair, machine, "lbctl cluster start")));
  for (const line of guideCommands(pair.form)) await show(pair, first, line);
}

/** The guide's first half: both hosts have the files of the cluster. */
export async function setUpCluster(pair: Pair): Promise<void> {
  const [first, second] = pair.machines;
  await show(pair, first, `lbctl cluster setup webcluster ${first.name} ${second.name}`);
  const token = await first.must(["lbctl", "cluster", "token"]);
  await show(pair, second, "lbctl cluster join -", `${token}\n`);
}

/** The commands that make the resources, in either form, as the guide writes them. */
export function guideCommands(form: Form, server: ServerName = "apache"): readonly string[] {
  if (form === "ordered") return orderedCommands(server);
  // Debian's own files, which run in Debian's unit. The lab's get a unit that the agent writes.
  return warmCommands(server).map((line) =>
    line.replace("/etc/httpd/conf/httpd.conf", "/etc/apache2/apache2.conf"),
  );
}

/** What the agent of this machine says now. */
export async function statusOn(machine: Machine): Promise<ClusterStatus> {
  const text = await machine.must(["lbctl", "status", "--output-format", "json"]);
  const parsed: unknown = JSON.parse(text);
  if (isWholeStatus(parsed)) return parsed;
  throw new Error(`lbctl status on ${machine.name}: no status`);
}

/** True if `lbctl` shows such a status. For polls: it starts only once the agent's API agrees. */
export async function showsStatus(
  machine: Machine,
  holds: (status: ClusterStatus) => boolean,
): Promise<boolean> {
  const { value } = await askStatus(machine);
  return (value === undefined || holds(value)) && holds(await statusOn(machine));
}

function isWholeStatus(value: unknown): value is ClusterStatus {
  return isStatus(value) && "warnings" in value && "pending" in value;
}

/** Runs a command line inside, prints it with what it said, and throws when it fails. */
export async function show(
  { say }: Pair,
  machine: Machine,
  line: string,
  input = "",
): Promise<string> {
  say(`[${machine.name}]# ${line}`);
  const said = await machine.must(["sh", "-c", line], { input });
  if (said !== "") say(said);
  return said;
}

/**
 * Waits until both agents say that both nodes are online and all resources on the same one, and
 * the client was served for a second. Throws with what was amiss last.
 */
export async function untilReady(pair: Pair): Promise<Parts> {
  const end = monotonicMs() + LIMIT_MS;
  for (;;) {
    const seen = await Promise.all(pair.machines.map(activeSeenBy));
    const [first, second] = seen;
    if (first?.active !== undefined && first.active === second?.active) {
      if (!(await pair.recorder.untilServed(1000, LIMIT_MS))) {
        throw new Error("the client is not served though the cluster is ready");
      }
      return partsOf(pair, first.active);
    }
    if (monotonicMs() > end) throw new Error(`not ready: ${seen.map(({ why }) => why).join("; ")}`);
    await pause(POLL_MS);
  }
}

/** Waits until the pair is ready, and forgets what came before: failures, starts, what was seen. */
export async function untilAtRest(pair: Pair): Promise<Parts> {
  await pair.machines[0].must(["lbctl", "resource", "cleanup"]);
  const parts = await untilReady(pair);
  // The start limit of the unit is not what is measured.
  for (const machine of pair.machines) await machine.run(["systemctl", "reset-failed", "lb-agent"]);
  pair.recorder.forget();
  return parts;
}

/** Waits until the predicate holds; throws with the words when it does not in time. */
export async function until(
  what: string,
  limitMs: number,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const beganAt = monotonicMs();
  for (let askedAt = beganAt; !(await holds()); askedAt = monotonicMs()) {
    const waitedMs = monotonicMs() - beganAt;
    if (waitedMs > limitMs) throw new Error(`not within ${limitMs} ms: ${what}`);
    const usualMs = Math.min(POLL_MOST_MS, Math.max(20, waitedMs / 10));
    await pause(Math.max(usualMs, pollPauseMs({ beganAt, askedAt })));
  }
}

function partsOf({ machines: [first, second] }: Pair, active: string): Parts {
  if (first.name === active) return { active: first, passive: second };
  return { active: second, passive: first };
}

async function activeSeenBy(
  machine: Machine,
): Promise<{ readonly active?: string; readonly why: string }> {
  if (machine.initPid === null) return { why: `${machine.name} is down` };
  const { value, why } = await askStatus(machine);
  return value === undefined ? { why: `${machine.name}: ${why}` } : activeNode(value);
}

function isStatus(value: unknown): value is Status {
  if (typeof value !== "object" || value === null) return false;
  return "nodes" in value && "resources" in value && Array.isArray(value.nodes);
}
