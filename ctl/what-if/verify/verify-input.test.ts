import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, test } from "mocha";
import {
  type ExampleParts,
  exampleInput,
  nodeStatus,
} from "../../../test/support/what-if/example.ts";
import { verifyInput } from "./verify-input.ts";

function dummies(...ids: readonly string[]): string {
  return ids
    .map(
      (id) => `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy"><operations>
        <op id="${id}-m" name="monitor" interval="10s"/></operations></primitive>`,
    )
    .join("");
}

function colocation(id: string, words: string): string {
  const [resource, other, score] = words.split(" ");
  return `<rsc_colocation id="${id}" rsc="${resource}" with-rsc="${other}" score="${score}"/>`;
}

function location(id: string, words: string): string {
  const [resource, node, score] = words.split(" ");
  return `<rsc_location id="${id}" rsc="${resource}" node="${node}" score="${score}"/>`;
}

interface Row {
  readonly name: string;
  readonly parts: ExampleParts;
  /** Severity and code of each finding, and what its line must say. */
  readonly found: readonly (readonly [kind: string, says: string])[];
}

const ROWS: readonly Row[] = [
  { name: "nothing is wrong with the example", parts: {}, found: [] },
  {
    name: "together and apart, around a corner",
    parts: {
      resources: dummies("a", "b", "c"),
      constraints:
        colocation("ab", "a b INFINITY") +
        colocation("bc", "b c INFINITY") +
        colocation("no", "c a -INFINITY"),
    },
    found: [["blocks colocation-contradiction", "no: keeps c apart from a: impossible"]],
  },
  {
    name: "what runs beside a promoted instance can run, though no agent has set a score yet",
    parts: {
      resources: `${dummies("a")}<clone id="c"><meta_attributes id="cm">
        <nvpair id="cm1" name="promotable" value="true"/></meta_attributes>${dummies("d")}</clone>`,
      constraints: `<rsc_colocation id="one" rsc="a" with-rsc="c" with-rsc-role="Promoted"
        score="INFINITY"/>`,
    },
    found: [],
  },
  {
    name: "members of one group that are to be apart",
    parts: { constraints: colocation("no", "server address -INFINITY") },
    found: [
      ["blocks colocation-contradiction", "server and address have to run together (group web)"],
      ["warns runs-nowhere", 'resource "server": cannot run on any node'],
    ],
  },
  {
    name: "two that are apart may each be beside an instance of one clone",
    parts: {
      resources: `${dummies("a", "b")}<clone id="c">${dummies("d")}</clone>`,
      constraints:
        colocation("one", "a c INFINITY") +
        colocation("two", "b c INFINITY") +
        colocation("no", "a b -INFINITY"),
    },
    found: [],
  },
  {
    name: "fencing without a device",
    parts: { properties: { "stonith-enabled": "true" } },
    found: [["blocks no-fence-device", 'property "stonith-enabled": true: needs a fence device']],
  },
  {
    name: "on-fail=fence without fencing",
    parts: {
      resources: `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations>
        <op id="a-m" name="monitor" interval="10s" on-fail="fence"/></operations></primitive>`,
    },
    found: [["blocks fence-without-fencing", 'resource "a" operation monitor']],
  },
  {
    name: "one address twice, without a monitor",
    parts: {
      resources: ["a", "b"]
        .map(
          (id) => `<primitive id="${id}" class="ocf" provider="heartbeat" type="IPaddr2">
            <instance_attributes id="${id}-i"><nvpair id="${id}-ip" name="ip" value="192.0.2.9"/>
            </instance_attributes></primitive>`,
        )
        .join(""),
    },
    found: [
      ["blocks same-address", 'resource "b": ip 192.0.2.9: is already the address of resource "a"'],
      ["warns no-monitor", 'resource "a": has no recurring monitor'],
      ["warns no-monitor", 'resource "b": has no recurring monitor'],
    ],
  },
  {
    name: "one address in two notations",
    parts: {
      resources: ["2001:db8::9", "2001:DB8:0::9"]
        .map(
          (ip, index) => `<primitive id="a${index}" class="ocf" provider="heartbeat" type="IPaddr2">
            <instance_attributes id="i${index}"><nvpair id="ip${index}" name="ip" value="${ip}"/>
            </instance_attributes><operations><op id="m${index}" name="monitor" interval="9s"/>
            </operations></primitive>`,
        )
        .join(""),
    },
    found: [["blocks same-address", 'is already the address of resource "a0"']],
  },
  {
    name: "banned from both nodes",
    parts: {
      constraints: location("b1", "web ip1 -INFINITY") + location("b2", "web ip2 -INFINITY"),
    },
    found: [
      ["warns runs-nowhere", 'resource "address": cannot run on any node'],
      ["warns runs-nowhere", 'resource "server": cannot run on any node'],
    ],
  },
  {
    name: "a rule on what a ping sets once it runs, and has set while its hosts were away",
    parts: {
      properties: { "node-health-strategy": "migrate-on-red" },
      resources: `${dummies("a")}<clone id="c">
        <primitive id="p" class="ocf" provider="pacemaker" type="ping">
        <instance_attributes id="pi"><nvpair id="p1" name="host_list" value="192.0.2.1 192.0.2.2"/>
        <nvpair id="p2" name="multiplier" value="1000"/></instance_attributes>
        <operations><op id="pm" name="monitor" interval="10s"/></operations></primitive></clone>`,
      constraints: `<rsc_location id="r" rsc="a"><rule id="rr" score="-INFINITY" boolean-op="or">
        <expression id="e1" attribute="pingd" operation="lt" value="2000" type="number"/>
        <expression id="e2" attribute="pingd" operation="not_defined"/></rule></rsc_location>`,
      status:
        nodeStatus("ip1", {}, { pingd: "0", "#health-cpu": "red" }) +
        nodeStatus("ip2", {}, { "#health-cpu": "red" }),
    },
    found: [],
  },
  {
    name: "what a move for an hour has left",
    parts: {
      constraints: `<rsc_location id="cli-prefer-web" rsc="web"><rule id="cli-prefer-rule-web"
        score="INFINITY"><expression id="e" attribute="#uname" operation="eq" value="ip2"/>
        <date_expression id="d" operation="lt" end="2027-01-01T00:00:00Z"/></rule></rsc_location>`,
    },
    found: [["warns left-by-command", 'until "lbctl resource clear web"']],
  },
  {
    name: "a node in standby is no matter of the configuration",
    parts: { ip1: { standby: "on" }, ip2: { standby: "on" } },
    found: [],
  },
  {
    name: "an option that counts on a clone, and stands on its member",
    parts: {
      resources: `<clone id="c">
        <primitive id="load" class="ocf" provider="pacemaker" type="HealthCPU">
        <meta_attributes id="m"><nvpair id="m1" name="allow-unhealthy-nodes" value="true"/>
        </meta_attributes><operations><op id="load-m" name="monitor" interval="10s"/></operations>
        </primitive></clone>`,
    },
    found: [["warns option-of-member", '"lbctl resource meta c allow-unhealthy-nodes=true"']],
  },
  {
    name: "what a move has left, and the cluster in maintenance",
    parts: {
      properties: { "maintenance-mode": "true" },
      constraints: location("cli-prefer-web", "web ip2 INFINITY"),
    },
    found: [
      ["warns switched-on", 'property "maintenance-mode": true'],
      ["warns left-by-command", 'until "lbctl resource clear web"'],
    ],
  },
  ...["is-managed=false", "maintenance=true", "target-role=Stopped"].map((word): Row => {
    const [name, value] = word.split("=");
    return {
      name: `what runs beside a resource with ${word} can run`,
      parts: {
        resources: `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
          <meta_attributes id="am"><nvpair id="am1" name="${name}" value="${value}"/>
          </meta_attributes><operations><op id="a-m" name="monitor" interval="10s"/></operations>
          </primitive>${dummies("b")}`,
        constraints: colocation("ba", "b a INFINITY"),
      },
      found: [],
    };
  }),
  {
    name: "orders that wait for each other, and a node that is none",
    parts: {
      resources: dummies("a", "b"),
      constraints:
        '<rsc_order id="o1" first="a" then="b"/><rsc_order id="o2" first="b" then="a"/>' +
        location("l", "a ip9 50"),
    },
    found: [
      ["blocks no-such-node", "ip9"],
      ["blocks order-loop", "o1"],
    ],
  },
];

suite("verify", () => {
  for (const { name, parts, found } of ROWS) {
    test(name, () => {
      const findings = verifyInput(exampleInput(parts));
      const lines = findings.map((each) => `${each.severity} ${each.code}: ${each.text}`);
      const shown = lines.join("\n");
      assert.equal(lines.length, found.length, shown);
      for (const [kind, says] of found) {
        assert.ok(
          lines.some((line) => line.startsWith(`${kind}: `) && line.includes(says)),
          shown,
        );
      }
    });
  }

  test("every finding stands in docs/reference/preview-and-undo.md", () => {
    const page =
      readFileSync("docs/reference/preview-and-undo.md", "utf8").split(
        "## Is the configuration right?",
      )[1] ?? "";
    const listed = [...(page.split("\n## ")[0]?.matchAll(/^\| `([a-z-]+)` \|/gm) ?? [])];
    const named = listed.map((match) => match[1]);
    const own = ROWS.flatMap(({ found }) => found.map(([kind]) => kind.split(" ")[1] ?? ""));
    const refused = ["no-such-node", "order-loop"];
    for (const code of own.filter((each) => !refused.includes(each))) {
      assert.ok(named.includes(code), `${code} is not listed`);
    }
  });
});
