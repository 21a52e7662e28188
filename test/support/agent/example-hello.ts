/** The greeting of a node that has just started and runs nothing. For tests. */
export const EXAMPLE_HELLO = {
  kind: "hello",
  stamp: { version: { adminEpoch: 0, epoch: 0, numUpdates: 0 }, digest: "", lineage: [] },
  memberForMs: 0,
  wasDc: false,
  active: [],
  history: { node: "ip2", resources: [], failcounts: [], attributes: {} },
  release: "0.9.0",
  newer: "",
  properties: {},
  holdings: [],
  drainReport: {
    draining: [],
    forwarding: [],
    ports: [],
    connections: 0,
    endsAt: 0,
    cut: 0,
    problem: "",
  },
  ancestors: [],
  isUnheard: false,
} as const;
