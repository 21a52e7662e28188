import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import {
  type Change,
  type Command,
  emptyCib,
  type Primitive,
} from "../../agent/core/model/index.ts";
import { cibDocument } from "../../test/support/ctl/example-documents.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { answerWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { failed, unreachable } from "../ctl-error.ts";

const WEBSERVER: Primitive = {
  kind: "primitive",
  id: "webserver",
  agent: { standard: "ocf", provider: "heartbeat", type: "apache" },
  parameters: { statusurl: "http://localhost/server-status" },
  meta: { "migration-threshold": "10" },
  operations: [],
};
const CIB = {
  ...emptyCib(["p1", "p2"]),
  resources: [WEBSERVER],
  properties: { "stonith-enabled": "false" },
};
const [FIRST, SECOND] = EXAMPLE_STATUS.nodes;
if (FIRST === undefined || SECOND === undefined) throw new Error("the example has two nodes");

const STATUS = {
  ...EXAMPLE_STATUS,
  nodes: [{ ...FIRST, attributes: { room: "1" } }, SECOND],
  failcounts: [
    { resource: "webserver", node: "p1", count: 2, migrationThreshold: 10, lastFailureWallMs: 0 },
  ],
};
const AGENT: Partial<AgentClient> = { getStatus: async () => STATUS, getCib: async () => CIB };

/** Command lines, and what the tools of that name print for the same cluster. */
const SAID: readonly (readonly [line: string, said: string, status?: number])[] = [
  ["crm_node -n", "p1"],
  ["crm_node -i", "1"],
  ["crm_node -l", "1 p1 member\n2 p2 member"],
  ["crm_node -p", "p1 p2"],
  ["crm_node -q", "1"],
  ["crm_node -N 2", "p2"],
  ["crm_node -N 3", "crm_node: there is no node with id 3", 105],
  ["crm_node", "crm_node: no command given; use --name, --list, --partition or --quorum", 64],
  ["crm_node --remove p2", "crm_node: --remove: a cluster has two nodes; both stay", 64],
  ["crmadmin -D", "Designated Controller is: p2"],
  ["crmadmin -qD", "p2"],
  ["crmadmin -S p1", "Controller on p1 in state S_NOT_DC: ok"],
  ["crmadmin -N", "cluster node: p1 (1)\ncluster node: p2 (2)"],
  [
    "corosync-quorumtool -lp",
    "Membership information\n----------------------\n" +
      "    Nodeid      Votes    Qdevice Name\n" +
      "         1          1         NR p1 (local)\n         2          1         NR p2",
  ],
  [
    "corosync-cfgtool -s",
    "Local node ID 1, transport udpu\nLINK ID 0 udp\n\taddr\t= 10.99.0.1\n\tstatus:\n" +
      "\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tconnected",
  ],
  [
    "corosync-cfgtool -n",
    "Local node ID 1, transport udpu\nnodeid: 2 reachable\n" +
      "   LINK: 0 udp (10.99.0.1->10.99.0.2) enabled connected",
  ],
  ["crm_resource -W -r webserver", "resource webserver is running on: p1"],
  ["crm_resource --locate --resource=nothing", "crm_resource: Resource 'nothing' not found", 105],
  ["crm_resource --why -r webserver -N p1", "Resource webserver is running on host p1"],
  ["crm_resource -l", "virtual_ip\nwebserver"],
  [
    "crm_resource --list",
    "Full List of Resources:\n" +
      "  * virtual_ip\t(ocf:heartbeat:IPaddr2):\t Started p1\n" +
      "  * webserver\t(ocf:heartbeat:apache):\t Started p1",
  ],
  ["crm_resource -r webserver -g statusurl", "http://localhost/server-status"],
  ["crm_resource -r webserver -m -g migration-threshold", "10"],
  ["crm_resource -M", "crm_resource: --resource is missing", 64],
  ["crm_attribute -n stonith-enabled -G", "scope=crm_config  name=stonith-enabled value=false"],
  ["crm_attribute -n stonith-enabled -qG", "false"],
  ["crm_attribute -N p1 -n room -G", "scope=nodes  name=room value=1"],
  ["crm_attribute -N p1 -n floor -G -d 0", "scope=nodes  name=floor value=0"],
  ["crm_attribute -n nothing -G", "crm_attribute: nothing: not set in crm_config", 105],
  ["crm_attribute -t status -N p1 -n fail-count-webserver -qG", "2"],
  ["crm_attribute -t status -N p2 -n fail-count-webserver -G -d 0 -q", "0"],
  [
    "attrd_updater -N p1 -n fail-count-webserver -U 3",
    "attrd_updater: fail-count-webserver: is counted by the cluster; it can only be reset to 0",
    64,
  ],
  ["attrd_updater -n room -Q", 'name="room" host="p1" value="1"'],
  ["crm_standby -G -N p2", "scope=nodes  name=standby value=off"],
  ["crm_failcount -r webserver -N p1", "scope=status  name=fail-count-webserver value=2"],
  ["cibadmin -Q -o nodes -n", "<nodes/>"],
  ["cibadmin -Q -o nothing", "cibadmin: --scope nothing: there is no such section", 105],
  ["stonith_admin -H *", "0 events found"],
  ["pcs quorum config extra", "Error: quorum config takes no arguments, found 'extra'", 2],
  ["pcs cluster cib scope=constraints", "<constraints/>"],
  [
    "ccs --addfencedev ipmi agent=fence_ipmilan",
    "ccs: --addfencedev: create fence devices with 'pcs stonith create'",
    64,
  ],
  ["pcs --version", "0.11.5"],
  ["pcs cluster pcsd-status", "  p1: Online\n  p2: Online"],
  ["pcs cluster cib-push", "Error: usage: lbctl cib import FILE [--dry-run] [--map OLD=NEW]...", 2],
  [
    "crm_mon --output-to=/nowhere/status",
    "crm_mon: ENOENT: no such file or directory, open '/nowhere/status'",
    1,
  ],
  ["crm_mon --output-as=csv", "crm_mon: --output-as=csv: must be console, text, html or xml", 64],
  ["crm_mon --frequency 5", "crm_mon: unknown option '--frequency'", 64],
];

/** Command lines that change something, and the change that they ask for. */
const ASKED: readonly (readonly [line: string, change: Partial<Change>])[] = [
  ["crm_resource -r webserver -M -N p2", { kind: "moveResource" }],
  ["crm_resource -r webserver -B", { kind: "banResource" }],
  ["crm_resource -r webserver -p statusurl -v http://localhost/", { kind: "updateResource" }],
  ["crm_attribute -n maintenance-mode -v true", { kind: "setProperties" }],
  ["crm_attribute -N p1 -n room -v 2", { kind: "setNodeAttributes" }],
  ["crm_standby -v on -N p2", { kind: "setNodeAttributes" }],
  ["cibadmin -R -X <constraints/>", { kind: "replaceConfiguration" }],
];

suite("names of other tools", () => {
  for (const [line, said, status = 0] of SAID) {
    test(`${line} says what the tool of that name says`, async () => {
      const { out, err, exitCode } = await answerWithAgent(line, AGENT);
      assert.deepEqual([out + err, exitCode], [said, status]);
    });
  }

  for (const line of [
    "crm_failcount -r webserver -N p1 -D",
    "crm_failcount -r webserver -D",
    "crm_attribute -t status -N p1 -n fail-count-webserver -v 0",
  ]) {
    test(`${line} forgets the failures`, async () => {
      const asked: Command[] = [];
      const { err, exitCode } = await answerWithAgent(line, {
        ...AGENT,
        runCommand: async (command) => {
          asked.push(command);
          return [];
        },
      });
      assert.deepEqual([err, exitCode], ["", 0]);
      assert.deepEqual(asked, [{ kind: "cleanup", resource: "webserver", node: "p1" }]);
    });
  }

  test("crm_resource --locate reports a stopped resource on standard error", async () => {
    const resources = STATUS.resources.map((one) => ({ ...one, nodes: [], places: [] }));
    const agent = { getStatus: async () => ({ ...STATUS, resources }) };
    assert.deepEqual(await answerWithAgent("crm_resource -W -r webserver", agent), {
      exitCode: 0,
      out: "",
      err: "resource webserver is NOT running",
    });
  });

  test("crm_verify accepts warnings, but fails when it could not check", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-verify-"));
    const [file, loop] = [join(folder, "cib.xml"), join(folder, "loop.xml")];
    writeFileSync(file, cibDocument({ constraints: "<unknown/>" }));
    symlinkSync(loop, loop);
    const warned = await answerWithAgent(`crm_verify -x ${file}`, AGENT);
    const unread = await answerWithAgent(`crm_verify -x ${loop}`, AGENT);
    rmSync(folder, { recursive: true });
    const unanswered = await answerWithAgent("crm_verify -L", {
      apply: () => Promise.reject(failed("no DC has been elected")),
    });
    assert.match(warned.out, /^0 errors, \d+ warnings?$/m);
    assert.deepEqual([warned.exitCode, unread.exitCode, unanswered.exitCode], [0, 1, 1]);
  });

  test("a promotion score that an agent sets in its start waits for no forecast", async () => {
    const given = { OCF_RESOURCE_INSTANCE: "db", OCF_RESKEY_CRM_meta_on_node: "p1" };
    const asked: Command[] = [];
    Object.assign(process.env, given);
    try {
      const { err, exitCode } = await answerWithAgent("crm_master -l reboot -v 5", {
        getStatus: () => Promise.reject(new Error("a forecast was made")),
        runCommand: async (command) => {
          asked.push(command);
          return [];
        },
      });
      assert.deepEqual([err, exitCode], ["", 0]);
    } finally {
      for (const name of Object.keys(given)) delete process.env[name];
    }
    const values = { "master-db": "5" };
    assert.deepEqual(asked, [{ kind: "setTransientAttributes", node: "p1", values }]);
  });

  for (const [line, change] of ASKED) {
    test(`${line} asks for ${change.kind}`, async () => {
      const asked: Change[] = [];
      const { err, exitCode } = await answerWithAgent(line, {
        ...AGENT,
        apply: async (changes) => {
          asked.push(...changes);
          return { cibVersion: "0.1.0", notes: [], savedOn: [], decisions: [], input: null };
        },
      });
      assert.deepEqual([err, exitCode], ["", 0]);
      assert.equal(asked[0]?.kind, change.kind);
    });
  }

  test("pcs cluster cib-push replaces one section", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-push-"));
    const file = join(folder, "constraints.xml");
    const asked: Change[] = [];
    writeFileSync(file, "<constraints/>");
    const { err, exitCode } = await answerWithAgent(
      `pcs cluster cib-push ${file} scope=constraints`,
      {
        ...AGENT,
        apply: async (changes) => {
          asked.push(...changes);
          return { cibVersion: "0.1.0", notes: [], savedOn: [], decisions: [], input: null };
        },
      },
    );
    rmSync(folder, { recursive: true });
    assert.deepEqual([err, exitCode, asked[0]?.kind], ["", 0, "replaceConfiguration"]);
  });

  test("cibadmin names what it leaves out, and what stops", async () => {
    const lost = '<rsc_location id="l" rsc="nothing" node="p1" score="5"/>';
    const xml = `<constraints>${lost}</constraints>`;
    const { out, err, exitCode } = await answerWithAgent(["cibadmin", "-R", "-X", xml], {
      ...AGENT,
      apply: async () => {
        const notes = ["Warning: this stops webserver on p1"];
        return { cibVersion: "0.1.0", notes, savedOn: [], decisions: [], input: null };
      },
    });
    assert.deepEqual([out, exitCode], ["", 0]);
    assert.deepEqual(err.split("\n"), [
      "Warning: left out: constraint l: names nothing, which does not exist",
      "Warning: this stops webserver on p1",
    ]);
  });

  test("without an agent they end as without Pacemaker", async () => {
    const getStatus = () => Promise.reject(unreachable("no lb-agent on this host"));
    const answer = (line: string) => answerWithAgent(line, { getStatus, getCib: getStatus });
    const plain = await answer("crm_mon -1");
    assert.equal(plain.err, "crm_mon: Connection to cluster failed: no lb-agent on this host");
    assert.equal(plain.exitCode, 102);
    const line = await answer("crm_mon -s");
    assert.equal(line.out, "CLUSTER CRIT: Connection to cluster failed: no lb-agent on this host");
    assert.equal(line.exitCode, 2);
    assert.match((await answer("crm_mon --output-as=xml")).out, /<status code="102"/);
    assert.equal((await answer("crm_node -l")).exitCode, 102);
  });

  test("crm_resource -W -Q prints no node for a resource that is stopped", async () => {
    const resources = STATUS.resources.map((each) => ({ ...each, nodes: [], places: [] }));
    const agent = { getStatus: async () => ({ ...STATUS, resources }) };
    const { out, exitCode } = await answerWithAgent("crm_resource -W -Q -r webserver", agent);
    assert.deepEqual([out, exitCode], ["", 0]);
  });

  test("crm_resource shows a meta attribute of a group", async () => {
    const meta = { "target-role": "Stopped" };
    const group = { kind: "group", id: "web", meta, members: [WEBSERVER] } as const;
    const agent = { getCib: async () => ({ ...CIB, resources: [group] }) };
    const { out, err } = await answerWithAgent("crm_resource -r web -m -g target-role", agent);
    assert.equal(out + err, "Stopped");
  });

  test("pcs cluster cib takes --config for the section, not for a file", async () => {
    const { out } = await answerWithAgent("pcs cluster cib --config", AGENT);
    assert.match(out, /^<configuration>/);
  });

  test("crm_mon takes -j", async () => {
    assert.equal((await answerWithAgent("crm_mon -1 -j", AGENT)).exitCode, 0);
  });

  test("corosync-quorumtool -V shows the release", async () => {
    assert.match((await answerWithAgent("corosync-quorumtool -V", AGENT)).out, /lb-cluster \d/);
  });

  for (const line of ["crm_standby -v", "crm_attribute -n a -t", "crm_mon -1 --include"]) {
    test(`${line} refuses the name of a member that every object has`, async () => {
      assert.equal((await answerWithAgent(`${line} constructor`, AGENT)).exitCode, 64);
    });
  }

  test("without quorum corosync-quorumtool exits with 2", async () => {
    const quorum = { ...STATUS.quorum, isQuorate: false };
    const agent = { getStatus: async () => ({ ...STATUS, quorum }) };
    assert.equal((await answerWithAgent("corosync-quorumtool -s", agent)).exitCode, 2);
  });
});
