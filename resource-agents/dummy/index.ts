/** ocf:heartbeat:Dummy and ocf:pacemaker:Dummy, see README.md of this folder. */

import { hostname } from "node:os";
import { OCF_STATUS } from "../../base/index.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentParameter,
  ResourceAgentResult,
} from "../contract.ts";
import { describeParameter, failed, parseInteger, SUCCEEDED, textParameter } from "../contract.ts";
import {
  describeQuickActions,
  describeStateFile,
  type StateFile,
  stateFile,
} from "../state-file.ts";

const OP_SLEEP_MAX_SECONDS = 3600;

const COMMON_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeStateFile("state", null),
  describeParameter("fake", "Has no effect", {
    defaultValue: "dummy",
    longDescription: "May be changed to cause a reload.",
  }),
];

const PACEMAKER_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("op_sleep", "Seconds that each action takes", {
    type: "integer",
    defaultValue: "0",
    longDescription: "Start, stop and monitor take this many seconds, to test timeouts.",
  }),
  describeParameter("fail_start_on", "Host name where the start fails", {
    defaultValue: "",
    longDescription: "A start fails on the host of this name.",
  }),
  describeParameter("passwd", "Has no effect", {
    defaultValue: "",
    longDescription: "A secret value, to test that secrets stay hidden. Never used.",
  }),
  describeParameter("envfile", "Ignored", {
    defaultValue: "",
    longDescription: "Accepted and ignored: this agent has no environment of its own to record.",
  }),
];

/** ocf:heartbeat:Dummy: a file that stands for a service. */
export const HEARTBEAT_DUMMY_AGENT: ResourceAgent = dummyAgent("heartbeat", COMMON_PARAMETERS);

/** ocf:pacemaker:Dummy: the same with parameters that make actions slow or fail. */
export const PACEMAKER_DUMMY_AGENT: ResourceAgent = dummyAgent("pacemaker", [
  ...COMMON_PARAMETERS,
  ...PACEMAKER_PARAMETERS,
]);

function dummyAgent(
  provider: string,
  parameters: readonly ResourceAgentParameter[],
): ResourceAgent {
  return {
    metadata: {
      standard: "ocf",
      provider,
      type: "Dummy",
      version: "1.0",
      shortDescription: "A resource that does nothing, for tests",
      longDescription: "Starts by creating a file and stops by removing it.",
      parameters,
      actions: describeQuickActions(10_000),
    },
    start: (context) => afterSleep(context, () => start(context)),
    stop: (context) => afterSleep(context, () => fileOf(context).remove()),
    proveStopped: monitor,
    monitor: (context) => afterSleep(context, () => monitor(context)),
    validate: async (context) => checkParameters(context) ?? SUCCEEDED,
    reload: monitor,
    reloadableParameters: ["fake"],
  };
}

async function afterSleep(
  context: ResourceAgentContext,
  action: () => Promise<ResourceAgentResult>,
): Promise<ResourceAgentResult> {
  const problem = checkParameters(context);
  if (problem !== null) return problem;
  const seconds = parseInteger(textParameter(context, "op_sleep") ?? "0") ?? 0;
  if (seconds > 0) await context.wait(seconds * 1000);
  if (context.signal.aborted) return failed(OCF_STATUS.error, "ended while it slept");
  return action();
}

function checkParameters(context: ResourceAgentContext): ResourceAgentResult | null {
  const text = textParameter(context, "op_sleep") ?? "0";
  const seconds = parseInteger(text);
  if (seconds !== null && seconds >= 0 && seconds <= OP_SLEEP_MAX_SECONDS) return null;
  const expected = `expected seconds from 0 to ${OP_SLEEP_MAX_SECONDS}`;
  return failed(OCF_STATUS.notConfigured, `op_sleep "${text}": ${expected}`);
}

async function start(context: ResourceAgentContext): Promise<ResourceAgentResult> {
  const failsOn = textParameter(context, "fail_start_on");
  if (failsOn !== null && failsOn === hostname()) {
    return failed(OCF_STATUS.error, `fail_start_on "${failsOn}": this is that host`);
  }
  return fileOf(context).write("");
}

async function monitor(context: ResourceAgentContext): Promise<ResourceAgentResult> {
  const known = await fileOf(context).read();
  return typeof known === "string" ? SUCCEEDED : known;
}

function fileOf(context: ResourceAgentContext): StateFile {
  return stateFile(context, "state", "Dummy-*.state");
}
