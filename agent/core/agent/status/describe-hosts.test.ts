import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { WELL } from "../../../../test/support/agent/membership-world.ts";
import type {
  DiskFacts,
  HostFacts,
  HostInspection,
  Inspection,
  OperationRecord,
} from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { findHostTroubles } from "./describe-hosts.ts";

const HOSTS = {
  ip1: { stateFolder: "", logFolder: "", names: [], addresses: ["10.0.0.1", "192.0.2.1"] },
  ip2: { stateFolder: "", logFolder: "", names: [], addresses: ["10.0.0.2", "192.0.2.2"] },
} as const;

interface Found {
  readonly here?: Partial<HostInspection>;
  readonly there?: Partial<HostInspection>;
  /** Of ip1. */
  readonly disks?: readonly DiskFacts[];
  readonly peerAheadMs?: number;
  readonly resources?: Inspection["resources"];
  readonly records?: readonly OperationRecord[];
  /** The digest of the cluster.yaml that the agent of ip2 runs with. */
  readonly configHash?: string;
}

/** The sentences of a node that found this on both hosts; `resources` and `records` are of ip2. */
function sentences(found: Found): readonly string[] {
  return findingsFor(found).map(({ text }) => text);
}

function findingsFor(found: Found) {
  const { here, there, disks, peerAheadMs = 0, resources = [], records, configHash } = found;
  const agent = initialAgent(EXAMPLE_START, 0, 0);
  const known = (host: HostInspection, of: Inspection["resources"]) => {
    return { inspection: { resources: of, host }, atWallMs: 0 };
  };
  const history = records === undefined ? [] : [{ resource: "web", records, repairs: 0 }];
  const state: AgentState = {
    ...agent,
    survey: "done",
    peerFacts: { ...WELL, configHash: configHash ?? agent.identity.configHash },
    peerHistory: { ...agent.peerHistory, resources: history },
    inspections: {
      ...agent.inspections,
      here: known({ ...HOSTS.ip1, ...here }, []),
      there: known({ ...HOSTS.ip2, ...there }, resources),
      hostHere: disks === undefined ? null : { ...EXAMPLE_HOST, disks },
      peerAheadMs,
    },
  };
  return findHostTroubles(state);
}

const EXAMPLE_HOST: HostFacts = {
  memory: { totalBytes: 8e9, availableBytes: 4e9 },
  loadHundredths: 12,
  processorCount: 2,
  disks: [],
  nics: [],
};
const FULL_DISK: DiskFacts = {
  folder: "/var",
  uses: [],
  totalBytes: 4e9,
  freeBytes: 0,
  fileCountMax: 1_000_000,
  freeFileCount: 900_000,
};
const STRAY = [{ resource: "web", findings: [], facts: [], isStray: true }] as const;

suite("what is the matter with the hosts", () => {
  test("nothing, while all is as it should be", () => assert.deepEqual(sentences({}), []));

  test("a server that somebody started by hand on the standby", () => {
    assert.deepEqual(sentences({ resources: STRAY }), [
      "web runs on ip2, where the cluster has not started it",
    ]);
    assert.deepEqual(sentences({ resources: STRAY, records: [EXAMPLE_RECORD] }), []);
  });

  test("a state folder that is full", () => {
    const stateFolder = 'folder "/var/lib/lb-cluster": disk full, 0 bytes free';
    assert.match(sentences({ there: { stateFolder } })[0] ?? "", /saved on ip2: .*disk full/);
  });

  test("a log that cannot be written", () => {
    const logFolder = 'folder "/var/log/lb-cluster": disk full, 0 bytes free';
    assert.match(sentences({ here: { logFolder } })[0] ?? "", /its log on ip1: .*disk full/);
  });

  for (const [name, use, expected] of [
    ["log", "log", ["log-folder nothing", "disk-nearly-full failover"]],
    ["configuration", "state", ["state-folder failover"]],
  ] as const) {
    test(`a full disk of the ${name} endangers a failover no less than a nearly full one`, () => {
      const trouble = "disk full, 0 bytes free";
      const here = use === "log" ? { logFolder: trouble } : { stateFolder: trouble };
      const found = findingsFor({ here, disks: [{ ...FULL_DISK, uses: [use] }] });
      assert.deepEqual(
        found.map(({ code, affects }) => `${code} ${affects}`),
        expected,
      );
    });
  }

  test("files from which the agent would not start again, with the way to get good ones", () => {
    const clusterFiles = "cluster.yaml: must be YAML";
    assert.match(sentences({ there: { clusterFiles } })[0] ?? "", /on ip2 would not start again/);
    const cibFile = "cib.json: cut off";
    assert.match(sentences({ here: { cibFile } })[0] ?? "", /disk of ip1 is damaged.*cut off/);
  });

  test("a file that the other agent runs with already takes a restart, and no copy", () => {
    const here = {
      clusterFiles: "changed",
      filesAmiss: { how: "changed", names: ["cluster.yaml"] } as const,
    };
    const there = { clusterFiles: "" };
    const fixes = (configHash?: string) =>
      findingsFor({ here, there, ...(configHash === undefined ? {} : { configHash }) }).map(
        ({ fix }) => fix,
      );
    assert.deepEqual(fixes("new"), ["on ip1: systemctl restart lb-agent"]);
    assert.deepEqual(fixes(), ["on ip1: lbctl cluster config update"]);
  });

  test("a damaged file is copied from the node that has a good one", () => {
    const there = {
      clusterFiles: "bad",
      filesAmiss: { how: "damaged", names: ["authkey"] },
    } as const;
    const [found] = findingsFor({ here: { clusterFiles: "" }, there });
    assert.equal(found?.fix, "on ip1: scp -p /etc/lb-cluster/authkey ip2:/etc/lb-cluster/authkey");
  });

  test("a key that was replaced takes a restart of that agent", () => {
    const [found] = findingsFor({
      there: {
        clusterFiles: "changed",
        filesAmiss: { how: "changed", names: ["authkey"] } as const,
      },
    });
    assert.equal(found?.fix, "on ip2: systemctl restart lb-agent");
  });

  for (const [peerAheadMs, says] of [
    [7_200_000, /^The clock of ip2 is 2 hours ahead of that of ip1/],
    [-90_000, /^The clock of ip2 is 90 s behind that of ip1/],
    [9000, null],
  ] as const) {
    test(`clocks ${peerAheadMs} ms apart`, () => {
      const [line = ""] = sentences({ peerAheadMs });
      if (says === null) assert.equal(line, "");
      else assert.match(line, says);
    });
  }

  test("a host that was given another address than that of cluster.yaml", () => {
    const [line = ""] = sentences({ there: { addresses: ["10.0.0.2", "192.0.2.29"] } });
    assert.match(line, /^ip2 does not have the address 192\.0\.2\.2 that cluster.yaml gives it\. /);
  });

  for (const [name, node, ip, isFound] of [
    ["that of cluster.yaml", "ip2", "192.0.2.2", false],
    ["another one of the node", "ip2", "10.0.0.2", false],
    ["that of another machine", "ip2", "192.0.2.9", true],
    ["the loopback, for itself", "ip1", "127.0.1.1", false],
    ["the loopback, for the other node", "ip2", "127.0.1.1", true],
  ] as const) {
    test(`a node's name in /etc/hosts means ${name}`, () => {
      const [line = ""] = sentences({ here: { names: [{ node, ip }] } });
      assert.equal(line !== "", isFound, line);
      if (isFound) assert.match(line, new RegExp(`hosts of ip1 says that ${node} is ${ip}, which`));
    });
  }
});
