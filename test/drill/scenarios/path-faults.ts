/** Faults of the paths of `--network`. */
import { monotonicMs, pause } from "../../lab/index.ts";
import { type NetworkName, PROBE_PORT, PROVIDER } from "../../lab/networks/index.ts";
import { mustShow, runShown } from "../cluster.ts";
import { DrillError } from "../drill-error.ts";
import { lbctl, observe } from "./context.ts";
import type { FaultScenario } from "./scenario.ts";

const AGENT = "$(cat /run/lb-cluster/agent.pid)";
const API_DOWN_S = 60;
const EVERYWHERE = ["switchover", "host-crash", "agent-hang", "heartbeat-cut", "full-cut"];

/** Run when none is named. */
export const NETWORK_SCENARIOS: Readonly<Record<NetworkName, readonly string[]>> = {
  probe: [...EVERYWHERE, "port-closed", "probe-closed"],
  routed: [...EVERYWHERE, "port-closed", "bgpd-killed"],
  api: [...EVERYWHERE, "port-closed", "api-down"],
};

/** SIGSTOP to the main process of lb-agent on the active host. */
export const agentHang: FaultScenario = {
  kind: "fault",
  title: "agent hangs",
  service: "moves",
  async act(context, { active }) {
    const faultAt = monotonicMs();
    await mustShow(active, `kill -STOP ${AGENT}`, context);
    await observe(context, { ms: 4_000, tokens: 2 });
    return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: [] };
  },
  async restore(context, { active }) {
    // A host that was fenced has a new agent.
    if (context.protection !== "fencing") await mustShow(active, `kill -CONT ${AGENT}`, context);
  },
};

export const bgpdKilled: FaultScenario = {
  kind: "fault",
  title: "bgpd killed",
  network: "routed",
  service: "moves",
  async act(context, { active }) {
    const found = (await active.processes()).filter(({ name }) => name === "bgpd");
    const faultAt = await active.kill(found.map(({ insidePid }) => insidePid));
    await observe(context, { ms: 2_000 });
    return { faultAt, countFrom: "fault", untilAt: monotonicMs(), notes: [] };
  },
  async restore({ network }, { active }) {
    network?.startRouting(network.host(active.name));
  },
};

export const probeClosed: FaultScenario = {
  kind: "fault",
  title: "firewall closes the probe",
  network: "probe",
  service: "moves",
  async act(context, { active }) {
    const faultAt = monotonicMs();
    const chain = `chain in { type filter hook input priority 0; tcp dport ${PROBE_PORT} drop; }`;
    await mustShow(active, `nft 'table inet drill { ${chain}; }'`, context);
    await observe(context, { ms: 6_000 });
    return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: [] };
  },
  async restore(context, { active }) {
    await mustShow(active, "nft delete table inet drill", context);
  },
};

export const apiDown: FaultScenario = {
  kind: "fault",
  title: "the provider's API fails",
  network: "api",
  service: "stays",
  async act(context, { active }) {
    const faultAt = monotonicMs();
    await context.network?.onRouter(`curl -fs ${PROVIDER}/fail?true`);
    await pause(1000 * (context.seconds ?? API_DOWN_S));
    const { stdout } = await runShown(active, "lbctl status", context);
    if (!stdout.includes("owner_command failed"))
      throw new DrillError("the status does not say so");
    return { faultAt, countFrom: "client", untilAt: monotonicMs(), notes: [] };
  },
  async restore(context, { active }) {
    await context.network?.onRouter(`curl -fs ${PROVIDER}/fail?false`);
    await lbctl(context, active, ["status", "wait"]);
  },
};
