/** The states of HAProxy's servers: `show servers state` and `set server` of its socket. */
import type { BackendMode, BackendStates } from "../backend-states.ts";
import type { ResourceAgent, ResourceAgentContext } from "../contract.ts";
import { readText } from "../host-checks/index.ts";
import { askWorker } from "./ask-haproxy.ts";
import { findMaster } from "./processes.ts";
import { describeHaproxy, type HaproxyServer } from "./server.ts";
import { readHaproxySettings } from "./settings.ts";

/** Bits of `srv_admin_state`. A server that the files disable has the first one too. */
const [FORCED_MAINT, CONFIGURED_MAINT, FORCED_DRAIN] = [0x01, 0x04, 0x08];
/** A bit of `srv_check_state`, and the least `srv_check_result` of a check that has passed. */
const [CHECK_ENABLED, CHECK_PASSED] = [0x04, 3];

/** The agent's access to the backends of a running HAProxy. */
export const HAPROXY_BACKENDS: NonNullable<ResourceAgent["backends"]> = {
  read: async (context) => {
    const server = await describeRunning(context);
    if (server === null) return null;
    const before = await findWorker(server);
    const answer = before === null ? null : await askWorker(server, "show servers state");
    // An answer that was cut, or that another worker gave, would look like an operator's change.
    const isWhole = answer?.kind === "answered" && /^1\n# be_id.*\n\n$/s.test(answer.text);
    if (!isWhole || before === null || before !== (await findWorker(server))) return null;
    return {
      worker: before,
      loadsModes: server.config.stateFile !== null,
      ...parseStates(answer.text),
    };
  },
  set: async (context, name, mode) => {
    const server = await describeRunning(context);
    const answer = server && (await askWorker(server, `set server ${name} state ${mode}`));
    if (answer?.kind !== "answered") return answer?.reason ?? "it has no socket";
    return answer.text.trim() || null;
  },
};

/** Parses the answer to `show servers state`. */
export function parseStates(text: string): Pick<BackendStates, "modes" | "checks"> {
  const [, head = "", ...rows] = text.trimEnd().split("\n");
  const columns = head.split(" ").slice(1);
  const modes: Record<string, BackendMode> = {};
  const checks: Record<string, BackendStates["checks"][string]> = {};
  for (const values of rows.map((row) => row.split(" "))) {
    const field = (name: string): string => values[columns.indexOf(name)] ?? "";
    const admin = Number(field("srv_admin_state"));
    const isMaint = (admin & (FORCED_MAINT | CONFIGURED_MAINT)) === FORCED_MAINT;
    const mode = isMaint ? "maint" : (admin & FORCED_DRAIN) !== 0 ? "drain" : "ready";
    modes[`${field("be_name")}/${field("srv_name")}`] = mode;
    if (admin !== 0 || (Number(field("srv_check_state")) & CHECK_ENABLED) === 0) continue;
    const host = field("srv_fqdn") === "-" ? field("srv_addr") : field("srv_fqdn").toLowerCase();
    const unlessDown = Number(field("srv_check_result")) >= CHECK_PASSED ? "up" : "pending";
    checks[`${host}:${field("srv_port")}`] = field("srv_op_state") === "0" ? "down" : unlessDown;
  }
  return { modes, checks };
}

async function describeRunning(context: ResourceAgentContext): Promise<HaproxyServer | null> {
  const read = readHaproxySettings(context);
  if (read.kind === "refused" || findMaster(read.settings) === null) return null;
  return describeHaproxy(context, read.settings);
}

/** The pid of the worker with the time of its start, because a pid comes again after a boot. */
async function findWorker(server: HaproxyServer): Promise<string | null> {
  const answer = await askWorker(server, "show info");
  const text = answer?.kind === "answered" ? answer.text : "";
  const [, pid] = /^Stopping: 1$/m.test(text) ? [] : (/^Pid: (\d+)$/m.exec(text) ?? []);
  if (pid === undefined) return null;
  return `${pid} ${readText(`/proc/${pid}/stat`).replace(/.*\) /, "").split(" ")[19]}`;
}
