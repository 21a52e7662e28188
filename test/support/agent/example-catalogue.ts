import type { ResourceAgentCatalogue } from "../../../agent/shell/api/index.ts";
import { type ResourceAgent, SUCCEEDED } from "../../../resource-agents/contract.ts";

const AGENT: ResourceAgent = {
  metadata: {
    standard: "ocf",
    provider: "test",
    type: "Web",
    version: "1",
    shortDescription: "A web server",
    longDescription: "Long.",
    parameters: [
      {
        name: "port",
        type: "integer",
        isRequired: true,
        isUnique: false,
        defaultValue: null,
        shortDescription: "Port",
        longDescription: "The port.",
      },
    ],
    actions: [
      { name: "start", timeoutMs: 40_000, intervalMs: 0 },
      { name: "stop", timeoutMs: 60_000, intervalMs: 0 },
      { name: "monitor", timeoutMs: 20_000, intervalMs: 10_000 },
      { name: "meta-data", timeoutMs: 5000, intervalMs: 0 },
    ],
  },
  start: async () => SUCCEEDED,
  stop: async () => SUCCEEDED,
  monitor: async () => SUCCEEDED,
  validate: async ({ parameters }) =>
    parameters["port"] === "1" ? { status: 2, reason: "port 1 is taken" } : SUCCEEDED,
};

/** Knows one agent, ocf:test:Web, which refuses port 1. */
export const EXAMPLE_CATALOGUE: ResourceAgentCatalogue = {
  list: async () => [{ name: "ocf:test:Web", shortDescription: "A web server" }],
  find: async (name) => (name === "ocf:test:Web" ? AGENT : "no agent with this name"),
  findObstacles: async () => [],
  validate: async (agent, call) =>
    agent.validate({
      ...call,
      isProbe: false,
      checkLevel: 0,
      timeoutMs: 1000,
      isSupervised: true,
      signal: AbortSignal.timeout(1000),
      addresses: {
        list: async () => [],
        nics: async () => [],
        hold: async () => null,
        release: async () => null,
        whoHas: async () => null,
        announce: () => {},
      },
      run: async () => ({ kind: "exited", status: 0, stdout: "", stderr: "" }),
      wait: async () => {},
      log: () => {},
      runFolder: "/",
    }),
};
