import assert from "node:assert/strict";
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
import { ownPaths } from "../../test/support/ctl/own-paths.ts";
import { collectHost } from "./collect-host.ts";

const NOON = Date.parse("2026-12-23T12:00:00Z");
const HOUR_MS = 3_600_000;

suite("what a host has for a report", () => {
  let folder: string;

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lbt-report-"));
    for (const name of ["etc", "lib", "log"]) mkdirSync(join(folder, name));
    writeFileSync(join(folder, "etc/cluster.yaml"), "name: web\n");
    writeFileSync(join(folder, "etc/authkey"), "secret\n");
  });

  teardown(() => rmSync(folder, { recursive: true }));

  const collect = (sinceMs = 0, untilMs = NOON) =>
    collectHost(
      {
        paths: ownPaths({
          LB_CLUSTER_ETC: join(folder, "etc"),
          LB_CLUSTER_LIB: join(folder, "lib"),
          LB_CLUSTER_LOG: join(folder, "log"),
        }),
      },
      join(folder, "to"),
      { sinceMs, untilMs },
      async () => {},
    );
  const textOf = (name: string): string => readFileSync(join(folder, "to", name), "utf8");

  test("the configuration has no passwords and no digests that give them away", async () => {
    const agent = { standard: "ocf", provider: "test", type: "Web" };
    const resources = [{ kind: "primitive", id: "db", agent, parameters: { password: "hunter2" } }];
    const content = { version: {}, lineage: [{ digest: "0123456789abcd" }], resources };
    writeFileSync(join(folder, "lib/cib.json"), JSON.stringify({ sha256: "f00", content }));
    assert.deepEqual(await collect(), []);
    assert.match(textOf("cib.json"), /"password": "\(hidden\)"/);
    assert.doesNotMatch(textOf("cib.json"), /hunter2|0123456789abcd|f00/);
    assert.deepEqual(readdirSync(join(folder, "to")), ["cib.json", "cluster.yaml", "versions.txt"]);
  });

  test("logs and recordings of an earlier build give no secret away", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{}");
    const command = "lbctl x hexadecimal_kg=SECRET 'value=https://chat.example/SECRET?a=SECRET'";
    writeFileSync(join(folder, "log/agent.log"), JSON.stringify({ command }));
    const [older, newer] = ["080000", "090000"].map((at) => `recording-2026-12-23T${at}.000Z.rec`);
    writeFileSync(join(folder, `log/${older}`), '{}\n{"hexadecimal_kg":"SECRET"}\n');
    writeFileSync(join(folder, `log/${newer}`), '{"hidesWebhooks":true}\n{"hexadecimal_kg":"*"}\n');
    await collect();
    const names = readdirSync(join(folder, "to"));
    assert.doesNotMatch(names.map(textOf).join(""), /SECRET/);
    assert.deepEqual(
      names.filter((name) => name.endsWith(".rec")),
      [newer],
    );
  });

  test("what is missing or damaged is named, and the rest is there", async () => {
    writeFileSync(join(folder, "lib/cib.json"), "{");
    rmSync(join(folder, "log"), { recursive: true });
    const problems = await collect();
    assert.equal(problems.length, 2);
    assert.match(problems[0] ?? "", /no such file.*log/);
    assert.match(problems[1] ?? "", /JSON/);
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
    assert.equal(textOf("agent.log"), line("10"));
    const found = readdirSync(join(folder, "to")).filter((name) => name.endsWith(".rec"));
    assert.deepEqual(found, ["recording-2026-12-23T090000.000Z.rec"]);
  });
});
