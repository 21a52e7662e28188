/** The greeting of a node that has just started and runs nothing. For tests. */
export const EXAMPLE_HELLO = {
  kind: "hello",
  stamp: { version: { adminEpoch: 0, epoch: 0, numUpdates: 0 }, digest: "", lineage: [] },
  memberForMs: 0,
  wasDc: false,
  active: [],
  history: { node: "ip2", resources: [], failcounts: [], attributes: {} },
  release: "0.1.0",
} as const;
