import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { findingOf } from "../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { ownPaths } from "../../test/support/ctl/own-paths.ts";
import { NOBODY } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { runProgram } from "../program.ts";
import { collectHost, takePart } from "./collect-host.ts";
import { showJournal } from "./command-outputs.ts";
import { openReportTexts } from "./report-texts.ts";

const NOON = Date.parse("2026-12-23T12:00:00Z");
const HOUR_MS = 3_600_000;
/** In the place of the built programs. */
const PROGRAM = 'at event x fields kind reason problem stack command "it was killed"';
/**
 * What release 0.9.0 has sent of a standby with nginx. The site had words that begin with `MARK`
 * in its configuration, in a syntax error, in the names of files and in the requests of clients.
 */
const OLDER_PART = "ctl/report/part-of-0.9.0.tar.gz";

function readSources(folder: string): string {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  const sources = names.filter((name) => /(?<!\.test)\.ts$/.test(name));
  return sources.map((name) => readFileSync(join(folder, name), "utf8")).join("\n");
}

suite("what a host has for a report", () => {
  let folder: string;

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lbt-report-"));
    for (const name of ["etc", "lib", "log"]) mkdirSync(join(folder, name));
    writeFileSync(join(folder, "etc/cluster.yaml"), "name: web\n");
    writeFileSync(join(folder, "etc/authkey"), "secret\n");
  });

  teardown(() => rmSync(folder, { recursive: true }));

  const collect = (sinceMs = 0, untilMs = NOON, agent?: AgentClient) =>
    collectHost(
      {
        terminal: { out: assert.fail, data: assert.fail, err: assert.fail },
        runProgram: agent && runProgram,
        withAgent: (use) => use(agent ?? NOBODY),
        paths: ownPaths({
          LB_CLUSTER_ETC: join(folder, "etc"),
          LB_CLUSTER_LIB: join(folder, "lib"),
          LB_CLUSTER_LOG: join(folder, "log"),
        }),
      },
      join(folder, "to"),
      { sinceMs, untilMs },
      openReportTexts(agent === undefined ? PROGRAM : readSources("agent/core")),
    );
  const textOf = (name: string): string => readFileSync(join(folder, "to", name), "utf8");
  const allTexts = (): string => readdirSync(join(folder, "to")).map(textOf).join("");

  test("the configuration has no passwords and no digests that give them away", async () => {
    const agent = { standard: "ocf", provider: "test", type: "Web" };
    const resources = [{ kind: "primitive", id: "db", agent, parameters: { password: "hunter2" } }];
    const content = { version: {}, lineage: [{ digest: "0123456789abcd" }], resources };
    writeFileSync(join(folder, "lib/cib.json"), JSON.stringify({ sha256: "f00", content }));
    assert.deepEqual(await collect(), []);
    assert.match(textOf("cib.json"), /"password": "\(hidden\)"/);
    assert.doesNotMatch(textOf("cib.json"), /hunter2|0123456789abcd|f00/);
    assert.doesNotMatch(allTexts(), /^secret$/m);
  });

  test("a log keeps our words and the places of a stack, and no other text", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{}");
    const at = "2026-12-23T10:00:00.000Z";
    const command = "lbctl x hexadecimal_kg=MARK 'value=https://a.example/MARK' 'script=/a MARK'";
    const stack = "Error: MARK\n at step (/usr/lib/lb-cluster/lb-agent.cjs:12:34)";
    const entries = [
      { at, command },
      { at, reason: "it was killed: MARK", MARK: 1, stack },
    ];
    const log = [...entries.map((entry) => JSON.stringify(entry)), '{"at":"MARK'].join("\n");
    writeFileSync(join(folder, "log/agent.log"), log);
    await collect();
    assert.doesNotMatch(allTexts(), /MARK/);
    assert.match(textOf("agent.log"), /"lbctl x .*\n.*"it was killed: \(withheld \d\)"/);
    assert.match(textOf("agent.log"), /"stack":"lb-agent.cjs:12:34"/);
  });

  test("the outputs of lbctl have nothing that the agent quotes", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{}");
    const text = 'unknown directive "MARK"';
    const sides = EXAMPLE_STATUS.nodes.map(({ name }) => ({ node: name, value: "MARK" }));
    const differences = ["/etc/passwd", "/srv/uploads/MARK", "/etc/MARK"].map(
      (name) => ({ kind: "file", name, resources: [], sides, sinceWallMs: 1 }) as const,
    );
    const status = {
      ...EXAMPLE_STATUS,
      warnings: [text],
      findings: [findingOf("malfunction", { text, fix: "rm /srv/uploads/MARK" })],
      drift: { ...EXAMPLE_STATUS.drift, comparedAtWallMs: 1, differences, differenceCount: 3 },
    };
    await collect(0, NOON, {
      ...NOBODY,
      getStatus: async () => status,
      readFiles: async (node, names) =>
        names.map((name) => ({ name, text: `MARK ${node}`, problem: "" })),
      listEvents: async (node) => {
        const times = { atWallMs: Date.now(), atMonotonicMs: 1 };
        const fields = { problem: text };
        const event = { id: `${node}-1`, node, code: "readinessWarned", ...times, fields } as const;
        return { events: [event], hasMore: false };
      },
    });
    assert.doesNotMatch(allTexts(), /MARK/);
    assert.match(textOf("status.txt"), new RegExp(`Cluster name: ${status.clusterName}`));
    assert.match(textOf("status.json"), /"code": "malfunction"/);
    assert.match(textOf("drift.txt"), /file \/etc\/passwd/);
    assert.match(textOf("timeline.txt"), /readinessWarned problem="\(withheld \d+\)"/);
  });

  test("the journal keeps the lines of systemd, and our words in the others", () => {
    const [bySystemd, byAgent] = ["systemd[1]", "lb-agent[70]"].map(
      (program) => `2026-12-23T10:00:00+0000 ip1 ${program}: `,
    );
    const first = `${bySystemd}lb-agent.service: Failed with result 'watchdog'.`;
    const journal = [first, `${byAgent}it was killed: MARK`, "   MARK"].join("\n");
    assert.deepEqual(showJournal(journal, openReportTexts(PROGRAM)).split("\n"), [
      first,
      `${byAgent}it was killed: (withheld 1)`,
      "(withheld 2)",
    ]);
  });

  test("the part of a node with release 0.9.0 loses all texts of the site", async () => {
    const from = join(folder, "log");
    execFileSync("tar", ["-xzf", OLDER_PART, "-C", from]);
    const [recording = ""] = readdirSync(from).filter((name) => name.endsWith(".rec"));
    assert.match(readFileSync(join(from, recording), "utf8"), /\/s\/MARKshare/);
    const openTexts = () => openReportTexts(readSources("agent"));
    assert.equal((await takePart(from, join(folder, "to"), openTexts)).length, 1);
    assert.doesNotMatch(allTexts(), /MARK|markname/);
    assert.match(textOf(recording), /"run webserver start /);
    assert.match(textOf("agent.log"), /"event":"operationFinished".*"resource":"webserver"/);
  });

  test("what is missing or damaged is named, and the rest is there", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{");
    rmSync(join(folder, "log"), { recursive: true });
    const problems = await collect();
    assert.equal(problems.length, 2);
    assert.match(problems[1] ?? "", /no such file.*log/);
    assert.match(problems[0] ?? "", /JSON/);
    assert.match(textOf("versions.txt"), /^lbctl .*\nNode\.js v/);
  });

  test("logs and recordings of another time are left out", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{}");
    const line = (hour: string): string => `{"at":"2026-12-23T${hour}:30:00.000Z","event":"x"}`;
    const log = [line("09"), line("10"), line("12")].join("\n");
    writeFileSync(join(folder, "log/agent.log"), log);
    const recordings = [
      ["recording-2026-12-23T080000.000Z.rec", NOON - 3 * HOUR_MS],
      ["recording-2026-12-23T090000.000Z.rec", NOON - HOUR_MS],
      ["recording-2026-12-23T123000.000Z.rec", NOON + HOUR_MS],
    ] as const;
    for (const [name, endedAtMs] of recordings) {
      const path = join(folder, "log", name);
      writeFileSync(path, "");
      utimesSync(path, endedAtMs / 1000, endedAtMs / 1000);
    }
    await collect(NOON - 2 * HOUR_MS, NOON);
    assert.equal(textOf("agent.log"), `${line("10")}\n`);
    const found = readdirSync(join(folder, "to")).filter((name) => name.endsWith(".rec"));
    assert.deepEqual(found, ["recording-2026-12-23T090000.000Z.rec"]);
  });
});
