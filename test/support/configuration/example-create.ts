import type { Change } from "../../../agent/core/model/index.ts";

/** The change that creates a resource. */
export type Create = Change & { readonly kind: "createResource" };

/** Creates a resource of the agent Dummy, alone and without operations. */
export function exampleCreate(id: string, rest: Partial<Create> = {}): Create {
  return {
    kind: "createResource",
    id,
    agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
    parameters: {},
    meta: {},
    operations: [],
    defaultOperations: [],
    group: null,
    before: null,
    after: null,
    ...rest,
  };
}
