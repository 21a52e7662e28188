import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { exampleQueryContext } from "../../../test/support/query-context.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { unitServerAgent } from "./index.ts";

suite("the routine check of a unit's files", () => {
  let folder = "";
  const at = (path: string) => join(folder, path);
  const countRuns = () => readFileSync(at("runs"), "utf8").length;

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-check-files-"));
    mkdirSync(at("front/sites"), { recursive: true });
    for (const file of ["front/main.conf", "front/sites/a.conf"]) writeFileSync(at(file), "good\n");
    const check = `#!/bin/sh\nprintf x >>${at("runs")}\n! grep -rh broken ${at("front")}\n`;
    writeFileSync(at("check"), check, { mode: 0o755 });
  });
  teardown(() => rmSync(folder, { recursive: true }));

  /** What blocks a failover. A mock answers for systemd; the check itself is run. */
  async function inspect(isRoutine = true): Promise<string> {
    const unit = basename(folder);
    const config = `${at("front/main.conf")} ${at("front")}`;
    const real = exampleQueryContext({ ports: "80", config, check_command: at("check") }, folder);
    const stdout = `Id=${unit}.service\nLoadState=loaded\nActiveState=active\nMainPID=0\n`;
    const run: ResourceAgentContext["run"] = async (command, words, options) =>
      command === "systemctl"
        ? { kind: "exited", status: 0, stdout, stderr: "" }
        : real.run(command, words, options);
    const found = await unitServerAgent(unit).checkReadiness?.({ ...real, run, isRoutine });
    return found?.find(({ severity }) => severity === "blocks")?.problem ?? "";
  }

  test("is not repeated for the same files, unless somebody asks for it", async () => {
    assert.deepEqual([await inspect(), await inspect(), countRuns()], ["", "", 1]);
    assert.deepEqual([await inspect(false), countRuns()], ["", 2]);
  });

  for (const [what, file] of [
    ["an edit of the main file", "front/main.conf"],
    ["an edit in a folder below", "front/sites/a.conf"],
    ["a new file", "front/sites/b.conf"],
  ] as const) {
    test(`finds ${what} that breaks the server at once, and its repair too`, async () => {
      assert.equal(await inspect(), "");
      writeFileSync(at(file), "broken line\n");
      assert.match(await inspect(), /broken line/);
      assert.match(await inspect(), /broken line/);
      writeFileSync(at(file), "good\n");
      assert.equal(await inspect(), "");
    });
  }
});
