import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { TestHost } from "./host.ts";

const SYS_INFO = "ocf:pacemaker:SysInfo";
const HEALTH_CPU = "ocf:pacemaker:HealthCPU";

suite("agents of node health", () => {
  let host: TestHost;
  let toolsFolder: string;
  let kept: string;

  suiteSetup(() => {
    host = new TestHost();
    toolsFolder = join(host.folder, "tools");
    kept = join(host.folder, "attributes");
    for (const folder of [toolsFolder, kept]) mkdirSync(folder);
    // A stand-in, since no cluster runs here: each attribute is a file.
    const script = `#!/bin/sh
case "$3" in
  -U) printf %s "$4" >"${kept}/$2" ;;
  -D) rm -f "${kept}/$2" ;;
  *) exit 64 ;;
esac
`;
    writeFileSync(join(toolsFolder, "attrd_updater"), script, { mode: 0o755 });
  });
  suiteTeardown(() => host?.close());
  teardown(() => {
    for (const name of readdirSync(kept)) rmSync(join(kept, name));
  });

  async function succeeds(
    agent: string,
    action: string,
    parameters: Record<string, string> = {},
  ): Promise<readonly string[]> {
    const { status, reason, log } = await host.act(agent, action, { parameters, toolsFolder });
    assert.deepEqual([action, status, reason], [action, 0, ""]);
    return log;
  }
  const recorded = (name: string): string => readFileSync(join(kept, name), "utf8");

  test("SysInfo keeps facts of the node, which go with it", async () => {
    await succeeds(SYS_INFO, "start", { disks: "/proc", disk_unit: "M" });
    assert.equal(recorded("ram_total"), String(Math.floor(totalmem() / 1024 ** 2)));
    assert.match(recorded("os"), /^Linux-\d/);
    assert.match(recorded("cpu_load"), /^\d+\.\d\d$/);
    assert.match(recorded("root_free"), /^\d+$/);
    assert.equal(recorded("proc_free"), "0");
    assert.ok(!readdirSync(kept).includes("#health_disk"), "nobody has asked for it");
    await succeeds(SYS_INFO, "stop", { disks: "/proc", disk_unit: "M" });
    assert.deepEqual(readdirSync(kept), []);
  });

  test("SysInfo: a disk with too little room is red, and stays so after a stop", async () => {
    await succeeds(SYS_INFO, "start", { min_disk_free: "1K" });
    assert.equal(recorded("#health_disk"), "green");
    await succeeds(SYS_INFO, "monitor", { min_disk_free: "900P" });
    assert.equal(recorded("#health_disk"), "red");
    const log = await succeeds(SYS_INFO, "stop", { min_disk_free: "900P" });
    assert.match(log.join("\n"), /#health_disk: stays red until/);
    assert.deepEqual(readdirSync(kept), ["#health_disk"]);
  });

  test("SysInfo: a disk that cannot be asked is told, and is no full one", async () => {
    const log = await succeeds(SYS_INFO, "start", { disks: "/not/there", min_disk_free: "1K" });
    assert.match(log.join("\n"), /^disk \/not\/there: .*No such file/m);
    assert.equal(recorded("#health_disk"), "green");
    await succeeds(SYS_INFO, "stop", { disks: "/not/there", min_disk_free: "1K" });
  });

  test("HealthCPU begins as green, and a green node is left without the attribute", async () => {
    await succeeds(HEALTH_CPU, "start");
    await succeeds(HEALTH_CPU, "monitor");
    assert.equal(recorded("#health-cpu"), "green");
    await succeeds(HEALTH_CPU, "stop");
    assert.deepEqual(readdirSync(kept), []);
  });

  test("HealthCPU refuses limits that contradict each other", async () => {
    const parameters = { red_limit: "60", yellow_limit: "50" };
    const { status, reason } = await host.act(HEALTH_CPU, "start", { parameters, toolsFolder });
    assert.deepEqual([status, reason], [6, 'red_limit "60": expected at most yellow_limit']);
  });
});
