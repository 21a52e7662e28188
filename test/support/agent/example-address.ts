import type { Primitive } from "../../../agent/core/model/index.ts";

/** A virtual address with nothing but what it needs. */
export const EXAMPLE_ADDRESS: Primitive = {
  kind: "primitive",
  id: "vip",
  agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
  parameters: { ip: "192.0.2.10" },
  meta: {},
  operations: [],
};
