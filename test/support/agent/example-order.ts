import type { OperationRequest } from "../../../agent/core/model/index.ts";

/** A probe of a resource whose resource agent is in no catalogue. */
export const EXAMPLE_ORDER: OperationRequest = {
  resource: "web",
  agent: { standard: "ocf", provider: "test", type: "Web" },
  operation: "monitor",
  parameters: {},
  intervalMs: 0,
  timeoutMs: 1000,
  checkLevel: 0,
  expectedStatus: null,
  onFail: "restart",
  digest: "",
};
