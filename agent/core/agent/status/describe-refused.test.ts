import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { RefusedPackets } from "../../model/index.ts";
import { initialAgent } from "../state/agent-state.ts";
import { explainRefused } from "./describe-configuration.ts";

const [PEER, STRANGER] = ["192.0.2.2", "192.0.2.66"];
const FORGED = { cause: "wrongVersion", versions: { oldest: 9, newest: 9 } } as const;

const AGENT = initialAgent(EXAMPLE_START, 0, 0);

function findingsOf(refused: readonly RefusedPackets[], agent = AGENT) {
  const speaks = { oldest: 1, newest: 1 };
  const heartbeat = { ...agent.heartbeat, refused, speaks };
  return explainRefused({ ...agent, heartbeat });
}

function sentences(...refused: readonly RefusedPackets[]): readonly string[] {
  return findingsOf(refused).map(({ text }) => text);
}

suite("what is said of refused packets", () => {
  const rows: readonly (readonly [string, RefusedPackets, RegExp])[] = [
    [
      "one forged byte is no reason to update anything",
      { ...FORGED, from: PEER, count: 1 },
      /^1 refused packet of protocol 9 came from 192\.0\.2\.2 \(ip2\)$/,
    ],
    [
      "a peer that keeps sending them is of another release",
      { ...FORGED, from: PEER, count: 12 },
      /ip2 speaks protocol 9, .*Update lb-cluster on ip1/,
    ],
    [
      "a stranger says nothing of the peer, however much it sends",
      { ...FORGED, from: STRANGER, count: 5000 },
      /^5000 refused packets of protocol 9 came from 192\.0\.2\.66, which is not a node/,
    ],
    [
      "the peer's other key is to be replaced",
      { cause: "wrongKey", from: PEER, count: 5 },
      /different keys: packets with another key come from 192\.0\.2\.2 \(ip2\)/,
    ],
  ];
  for (const [name, refused, says] of rows) {
    test(name, () => {
      const [line = "", ...others] = sentences(refused);
      assert.match(line, says);
      assert.deepEqual(others, []);
    });
  }

  const web = {
    agent: { standard: "ocf", provider: "lb", type: "Dummy" },
    parameters: {},
    meta: {},
  };
  const resources = [{ kind: "primitive", id: "web", ...web, operations: [] }] as const;
  const serving = { ...AGENT, cib: { ...AGENT.cib, resources } };
  const host = { stateFolder: "", logFolder: "", names: [], addresses: [] };
  const inspection = {
    resources: [],
    host: {
      ...host,
      clusterFiles: "changed",
      filesAmiss: { how: "changed", names: ["authkey"] } as const,
    },
  };
  const inspections = { ...AGENT.inspections, here: { inspection, atWallMs: 0 } };
  const join = "lbctl cluster stop; lbctl cluster join - --force; lbctl cluster start";
  const copy = "on ip1: scp -p /etc/lb-cluster/authkey ip2:/etc/lb-cluster/authkey";
  const { local, peer } = AGENT.identity;
  const second = { ...serving, identity: { ...AGENT.identity, local: peer, peer: local } };
  const answers = [{ ip: "192.0.2.10", answeredBy: "02:00:00:00:00:02", couldAsk: true }];
  const passive = { ...serving, arbitration: { ...AGENT.arbitration, answers } };
  test("both nodes copy the key in one direction: away from the service, if it runs", () => {
    const fixes = [serving, second, passive].map((agent) => {
      const refused = [
        { cause: "wrongKey", from: agent.identity.peer.addresses[0] ?? "", count: 9 },
      ] as const;
      return explainRefused({ ...agent, heartbeat: { ...agent.heartbeat, refused } })[0]?.fix;
    });
    assert.deepEqual(
      fixes.map((fix) => /^on (\w+): scp/.exec(fix ?? "")?.[1]),
      ["ip1", "ip1", "ip2"],
    );
  });
  for (const [what, cause, agent, fix] of [
    ["empty", "wrongKey", AGENT, `on ip2: lbctl cluster token; then on ip1: ${join}`],
    ["empty", "foreignCluster", AGENT, `on ip2: lbctl cluster token; then on ip1: ${join}`],
    ["serving", "wrongKey", serving, `${copy}; then on ip2: systemctl restart lb-agent`],
    ["serving", "foreignCluster", serving, ""],
    ["behind", "wrongKey", { ...serving, inspections }, "on ip1: systemctl restart lb-agent"],
  ] as const) {
    test(`${cause} from the peer of a node that is ${what}: ${fix || "no fix"}`, () => {
      const [found] = findingsOf([{ cause, from: PEER, count: 5 }], agent);
      assert.equal(found?.fix, fix);
    });
  }

  test("late packets are nobody's fault, and the peer comes first", () => {
    const stale = { cause: "stale", from: PEER, count: 3 } as const;
    const lines = sentences(
      stale,
      { cause: "wrongKey", from: STRANGER, count: 1 },
      { cause: "foreignCluster", from: PEER, count: 4 },
    );
    assert.deepEqual(
      lines.map((line) => line.includes(PEER)),
      [true, false],
    );
  });
});
