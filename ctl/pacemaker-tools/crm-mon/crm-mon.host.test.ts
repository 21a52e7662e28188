import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { type Cib, type ClusterStatus, emptyCib } from "../../../agent/core/model/index.ts";
import { cibDocument, dummy, pairs } from "../../../test/support/ctl/example-documents.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { answerWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { parseXml, type XmlElement } from "../../cib-xml/index.ts";

const SCHEMAS = "/usr/share/pacemaker";
const [ADDRESS, SERVER] = EXAMPLE_STATUS.resources;
const [FIRST, SECOND] = EXAMPLE_STATUS.nodes;
if (ADDRESS === undefined || SERVER === undefined || FIRST === undefined || SECOND === undefined) {
  throw new Error("the example has two nodes and two resources");
}
const STOPPED = { role: "Stopped", nodes: [], places: [] } as const;
const place = (node: string, role: string) => ({
  node,
  role,
  isManaged: true,
  isInMaintenance: false,
});
const onBoth = (roles: readonly [string, string]) => ({
  nodes: ["p1", "p2"],
  places: [place("p1", roles[0]), place("p2", roles[1])],
  instancesMax: 2,
});

const FAILURE = {
  resource: "webserver",
  node: "p1",
  operation: "monitor",
  intervalMs: 30_000,
  outcome: "not running",
  status: 7,
  callId: 13,
  reason: 'says "<&>"\u0007',
  atWallMs: EXAMPLE_STATUS.nowWallMs,
  ranForMs: 31,
};

const SITUATIONS: Readonly<Record<string, Partial<ClusterStatus>>> = {
  "all runs": {},
  "no agreement yet": { dc: "", resources: [], resourceCount: 0, lastChangeWallMs: 0 },
  "a node in standby": { nodes: [FIRST, { ...SECOND, state: "standby", isStandby: true }] },
  "a node in maintenance": {
    nodes: [FIRST, { ...SECOND, state: "maintenance", isMaintenance: true }],
  },
  "a node gone": {
    nodes: [FIRST, { ...SECOND, state: "OFFLINE", isOnline: false, release: "" }],
  },
  "a node lost": { nodes: [FIRST, { ...SECOND, state: "UNCLEAN", isOnline: false }] },
  "a resource failed": {
    resources: [ADDRESS, { ...SERVER, isFailed: true, isBlocked: true }],
    failures: [FAILURE, { ...FAILURE, status: -1, outcome: "Timed Out", operation: "stop" }],
    failcounts: [
      {
        resource: "webserver",
        node: "p1",
        count: 1_000_000,
        migrationThreshold: 10,
        lastFailureWallMs: EXAMPLE_STATUS.nowWallMs,
      },
    ],
    operations: [FAILURE],
  },
  "a resource unmanaged, one disabled": {
    resources: [
      { ...ADDRESS, isManaged: false, places: [{ ...place("p1", "Started"), isManaged: false }] },
      { ...SERVER, ...STOPPED, isDisabled: true },
    ],
  },
  "a group": { resources: [ADDRESS, SERVER].map((each) => ({ ...each, group: "web" })) },
  "a clone": {
    resources: [ADDRESS, { ...SERVER, clone: "web-clone", ...onBoth(["Started", "Started"]) }],
  },
  "a clone of a group, half of it stopped": {
    resources: [ADDRESS, SERVER].map((each) => ({
      ...each,
      clone: "web-clone",
      group: "web",
      instancesMax: 2,
    })),
  },
  "a clone with numbers": {
    resources: [0, 1].map((number) => ({
      ...SERVER,
      id: `webserver:${number}`,
      clone: "web-clone",
      isUnique: true,
      instancesMax: 2,
    })),
  },
  "a promotable clone": {
    resources: [
      {
        ...SERVER,
        clone: "web-clone",
        isPromotable: true,
        ...onBoth(["Promoted", "Unpromoted"]),
      },
    ],
  },
  fencings: {
    fencings: [true, false].map((isOk) => ({
      target: "p2",
      method: "off",
      isOk,
      by: ["switch"],
      client: "the cluster",
      endedAtWallMs: EXAMPLE_STATUS.nowWallMs,
      tookMs: 5,
      reason: isOk ? "" : "no answer",
    })),
  },
  "attributes and health": {
    nodes: [{ ...FIRST, attributes: { "#health-cpu": "yellow", room: "1" } }, SECOND],
  },
};

const CIB: Cib = {
  ...emptyCib(["p1", "p2"]),
  constraints: [
    { kind: "location", id: "cli-ban", resource: "webserver", node: "p2", score: -1_000_000 },
  ],
};

/** A cluster of Pacemaker with a failure, an attribute, a group, a clone and a ban. */
const PACEMAKER_CIB = cibDocument({
  root: 'dc-uuid="2"',
  resources:
    `${dummy("web")}<group id="g">${dummy("a")}</group>` + `<clone id="c">${dummy("b")}</clone>`,
  constraints: '<rsc_location id="ban" rsc="web" node="p2" score="-INFINITY"/>',
  status: [1, 2]
    .map((id) => {
      const presence = 'in_ccm="true" crmd="online" join="member" expected="member"';
      const inner = id === 1 ? stateOf() : "";
      return `<node_state id="${id}" uname="p${id}" ${presence}>${inner}</node_state>`;
    })
    .join(""),
});

function stateOf(): string {
  const operations = ["start", "monitor"].map((name, index) => {
    const result = `op-status="0" rc-code="${index * 7}" interval="${index * 10_000}"`;
    const times = 'last-rc-change="1763669094" exec-time="115" queue-time="0"';
    const transition = 'transition-key="1:0:0:1" transition-magic="0:0;1:0:0:1"';
    return `<lrm_rsc_op id="${name}" operation="${name}" operation_key="web_${name}_0"
      call-id="${index}" crm_feature_set="3.16.1" ${result} ${times} ${transition}/>`;
  });
  const failure = { "fail-count-web#monitor_10000": "1", "last-failure-web#monitor_10000": "1" };
  return `<lrm id="1"><lrm_resources>
    <lrm_resource id="web" type="Dummy" class="ocf" provider="pacemaker">${operations.join("")}
    </lrm_resource></lrm_resources></lrm>
    <transient_attributes id="1"><instance_attributes id="t">
    ${pairs("t", { ...failure, room: "1" })}</instance_attributes></transient_attributes>`;
}

function crmMon(line: string, change: Partial<ClusterStatus> = {}) {
  const status: ClusterStatus = { ...EXAMPLE_STATUS, ...change };
  const agent = { getStatus: async () => status, getCib: async () => CIB };
  return answerWithAgent(`crm_mon ${line}`, agent);
}

/** Forms of the page: the older one has a schema of its own. */
const FORMS = [
  { options: "--output-as=xml", schema: "api/api-result.rng" },
  { options: "--output-as=xml -n -r", schema: "api/api-result.rng" },
  { options: "--output-as=xml --include=none,nodes --node=p1", schema: "api/api-result.rng" },
  { options: "-X", schema: "crm_mon.rng" },
] as const;

suite("crm_mon", () => {
  for (const { options, schema } of FORMS) {
    test(`${options} is valid by Pacemaker's schema in each situation`, async () => {
      const folder = mkdtempSync(join(tmpdir(), "lb-crm-mon-"));
      try {
        const files: string[] = [];
        for (const [name, change] of Object.entries(SITUATIONS)) {
          const { out, exitCode } = await crmMon(options, change);
          assert.equal(exitCode, 0);
          files.push(join(folder, `${name}.xml`));
          writeFileSync(files.at(-1) ?? "", out);
        }
        const words = ["--noout", "--relaxng", `${SCHEMAS}/${schema}`, ...files];
        const { status, stderr } = spawnSync("xmllint", words, { encoding: "utf8" });
        assert.equal(status, 0, stderr);
      } finally {
        rmSync(folder, { recursive: true });
      }
    });
  }

  test("its XML has all elements and attributes of the page that Pacemaker makes", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-crm-mon-"));
    try {
      const file = join(folder, "cib.xml");
      writeFileSync(file, PACEMAKER_CIB);
      const theirs = spawnSync("crm_mon", ["-1", "--output-as=xml"], {
        encoding: "utf8",
        env: { ...process.env, CIB_file: file },
      });
      assert.equal(theirs.status, 0, theirs.stderr);
      const ours = new Set<string>();
      for (const change of Object.values(SITUATIONS)) {
        const { out } = await crmMon("-1 --output-as=xml", change);
        for (const name of listNames(out)) ours.add(name);
      }
      const missing = listNames(theirs.stdout).filter((name) => !ours.has(name));
      assert.deepEqual(missing, []);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test("its text has the parts that were asked for, and no others", async () => {
    const { out } = await crmMon("-1 --exclude=all --include=nodes,dc,bans");
    assert.equal(
      out,
      [
        "Cluster Summary:",
        "  * Current DC: p2 (version 0.1.0) - partition with quorum",
        "",
        "Node List:",
        "  * Online: [ p1 p2 ]",
        "",
        "Negative Location Constraints:",
        "  * cli-ban\tprevents webserver from running on p2",
      ].join("\n"),
    );
    const titles = (await crmMon("-1 -D -r -A -o", SITUATIONS["attributes and health"])).out
      .split("\n")
      .filter((line) => line.endsWith(":") && !line.startsWith(" "));
    const expected = ["Node List:", "Full List of Resources:", "Node Attributes:", "Operations:"];
    assert.deepEqual(titles, expected);
  });

  test("-b counts resources by agent and node", async () => {
    const { out } = await crmMon("-1 -b --include=none,resources");
    const lines = ["ocf:heartbeat:IPaddr2", "ocf:heartbeat:apache"].map(
      (agent) => `  * 1/1\t(${agent}):\tActive p1`,
    );
    assert.equal(out, ["Active Resources:", ...lines].join("\n"));
  });

  test("a page for browsers shows what others wrote as text", async () => {
    const { out } = await crmMon("--output-as=html", SITUATIONS["a resource failed"]);
    assert.match(out, /<pre>Cluster Summary:/);
    assert.match(out, /says &quot;&lt;&amp;&gt;&quot;/);
  });
});

/** Each element with its parent, and each attribute, once: `node/resource@role`. */
function listNames(text: string): readonly string[] {
  const parsed = parseXml(text);
  assert.equal(parsed.kind, "document");
  const listBelow = (element: XmlElement): readonly string[] =>
    element.children.flatMap((child) => {
      const path = `${element.name}/${child.name}`;
      const attributes = Object.keys(child.attributes).map((name) => `${path}@${name}`);
      return [path, ...attributes, ...listBelow(child)];
    });
  return parsed.kind === "document" ? [...new Set(listBelow(parsed.root))] : [];
}
