/** Types each form of pcs-forms.txt at an agent that only keeps a configuration. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, suiteSetup, test } from "mocha";
import { editCib } from "../../agent/core/configuration/index.ts";
import {
  type Cib,
  type ClusterStatus,
  emptyHistory,
  listPrimitives,
} from "../../agent/core/model/index.ts";
import { changingAgent } from "../../test/support/ctl/changing-agent.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { NOBODY, runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { exampleInput } from "../../test/support/what-if/example.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { buildProgram, readWords } from "../program.ts";
import { openSession } from "../session.ts";

const NODES = ["p1", "p2"];
const FORMS =
  readFileSync(new URL("pcs-forms.txt", import.meta.url), "utf8").match(/^\w.*/gm) ?? [];
const RESOURCES = [
  "property set stonith-enabled=false",
  ...["a", "b", "m1 --group g", "m2 --group g", "c clone", "p promotable"].map((words) =>
    words.replace(/^\w+/, "resource create $& ocf:heartbeat:Dummy"),
  ),
  "stonith create f1 fence_ipmilan",
  "stonith create f2 fence_ipmilan",
  "tag create t b",
];

function wordsOf(line: string): readonly string[] {
  return (line.match(/"[^"]*"|\S+/g) ?? []).map((word) => word.replaceAll('"', ""));
}

/** All resources run on p1, unless they are disabled. */
function statusOf(cib: Cib): ClusterStatus {
  const [model] = EXAMPLE_STATUS.resources;
  assert.ok(model !== undefined);
  const resources = listPrimitives(cib).map(({ id, agent }) => {
    return { ...model, id, agent: `${agent.standard}:${agent.type}`, nodes: ["p1"] };
  });
  return { ...EXAMPLE_STATUS, resources, pending: [], operations: [], failures: [] };
}

function agentWith(changing: ReturnType<typeof changingAgent>): Partial<AgentClient> {
  return {
    ...NOBODY,
    getCib: changing.agent.getCib,
    getStatus: async () => statusOf(changing.cib()),
    apply: async (changes, how) => {
      const input = {
        ...exampleInput(),
        cib: editCib(changing.cib(), changes, NODES).cib,
        nodes: NODES.map((name) => ({ name, presence: "online" as const })),
        histories: NODES.map(emptyHistory),
      };
      return { ...(await changing.agent.apply(changes, how)), input };
    },
  };
}

suite("the usage of pcs", () => {
  const first = changingAgent();
  suiteSetup(async () => {
    for (const line of RESOURCES) assert.equal((await runWithAgent(line, first.agent)).exitCode, 0);
  });

  for (const form of FORMS.filter((one) => !one.startsWith("parse: "))) {
    test(form, async () => {
      const [lines = "", says] = form.split(" -> ");
      const changing = changingAgent();
      await changing.agent.apply([{ kind: "replaceConfiguration", cib: first.cib() }]);
      for (const line of lines.split("; ")) {
        const { exitCode, err } = await runWithAgent(wordsOf(line), agentWith(changing));
        assert.equal(exitCode, says === undefined ? 0 : 2, `${line}: ${err}`);
        assert.ok(err.includes(says ?? ""), err);
      }
    });
  }

  test("the two rings of a node become its addresses", () => {
    const { words } = readWords(wordsOf("cluster setup --name web a,a1 b,b1 --wait_for_all 1"));
    const expected = "cluster setup web a addr=a addr=a1 b addr=b addr=b1 --wait-for-all=1";
    assert.equal(words.join(" "), expected);
  });

  test("a flag takes no value because another family has an option of its name", () => {
    const arranged = (line: string): string => readWords(wordsOf(line)).words.join(" ");
    assert.equal(arranged("cib export --config --format xml"), "cib export --config --format=xml");
    assert.equal(arranged("init --config /a.conf 192.0.2.1"), "init 192.0.2.1 --config=/a.conf");
    assert.equal(arranged("--output-format json status"), "status --output-format=json");
  });

  test("a status for one node leaves out what runs on the other", async () => {
    const idsOn = async (node: string) => {
      const line = `resource status t a node=${node} --output-format json`;
      const found: { id: string }[] = JSON.parse((await runWithAgent(line, agentWith(first))).out);
      return found.map(({ id }) => id);
    };
    assert.deepEqual([await idsOn("p1"), await idsOn("p2")], [["a", "b"], []]);
  });

  for (const form of FORMS.filter((one) => one.startsWith("parse: "))) {
    test(form, () => {
      const { words } = readWords(wordsOf(form).slice(1));
      const program = buildProgram(openSession({ out() {}, data() {}, err() {} }), words[0]);
      let isRun = false;
      const disarm = (command: typeof program): void => {
        command.action(() => {
          isRun = true;
        });
        command.commands.forEach(disarm);
      };
      program.commands.forEach(disarm);
      program.parse([...words], { from: "user" });
      assert.ok(isRun);
    });
  }
});
