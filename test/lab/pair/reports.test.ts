import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import {
  formGuidePair,
  must,
  openPair,
  type Pair,
  run,
  startBoth,
  stopBoth,
  untilServedBy,
  untilTrue,
  whoServes,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const PASSWORD = "hunter2-and-more";

suite("pair: lbctl report, and the recordings", function () {
  this.timeout(240_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
    const create = "resource create keeper ocf:heartbeat:Dummy --force --wait";
    await must(pair.first, `lbctl ${create} passwd=${PASSWORD}`);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  test("a report has what both nodes know now, for root alone, without passwords", async () => {
    const standby = pair.lab.peerOf(pair.lab.host(await whoServes(pair)));
    const said = await must(standby, "lbctl report --to /tmp/both.tar.gz");
    assert.match(
      said,
      /^\/tmp\/both\.tar\.gz: recordings, .* of ip[12] and ip[12], without passwords/,
    );
    assert.match(await must(standby, "stat -c %a /tmp/both.tar.gz"), /^600$/m);
    await must(standby, "mkdir /tmp/both && tar -xzf /tmp/both.tar.gz -C /tmp/both");
    for (const { name } of pair.lab.hosts) {
      const folder = `/tmp/both/lb-cluster-report/${name}`;
      const files = await must(standby, `ls ${folder}`);
      for (const file of ["agent.log", "cib.json", "cluster.yaml", "status.txt", "versions.txt"]) {
        assert.ok(files.split("\n").includes(file), `${name}: ${file} among\n${files}`);
      }
      // The new resource is in it, although a recording is written some time later.
      await must(standby, `grep -q keeper ${folder}/*.rec`);
      assert.match(await must(standby, `lb-agent replay ${folder}/*.rec`), /all decided the same/);
    }
    const found = await run(standby, `grep -rl -e ${PASSWORD} /tmp/both`);
    assert.deepEqual([found.status, found.stdout], [1, ""]);
    const key = await must(standby, "head -n 1 /etc/lb-cluster/authkey");
    assert.equal((await run(standby, `grep -rl -e '${key.trim()}' /tmp/both`)).status, 1);
  });

  test("after a failover both recordings are replayed without a difference", async () => {
    const active = pair.lab.host(await whoServes(pair));
    const standby = pair.lab.peerOf(active);
    await active.crash();
    await untilServedBy(pair, standby.name);
    await active.boot();
    await startBoth(pair);
    await stopBoth(pair);
    for (const host of pair.lab.hosts) {
      const all = "for file in /var/log/lb-cluster/*.rec; do lb-agent replay $file || exit; done";
      const said = await must(host, all);
      assert.match(said, /all decided the same/);
      const text = await must(host, "cat /var/log/lb-cluster/*.rec");
      assert.ok(!text.includes(PASSWORD), `${host.name}: a recording has a password`);
    }
    const takeover = await must(standby, "cat /var/log/lb-cluster/*.rec");
    assert.match(takeover, /run webserver start/);
    await startBoth(pair);
    await untilTrue("the pair serves again", async () => (await whoServes(pair)) !== "");
  });

  test("a report has what this node knows without its peer, and without its agent", async () => {
    const active = pair.lab.host(await whoServes(pair));
    const standby = pair.lab.peerOf(active);
    await active.crash();
    await untilServedBy(pair, standby.name);
    for (const [command, file] of [
      ["lbctl cluster report /tmp/alone", "/tmp/alone.tar.gz"],
      ["lbctl cluster stop && lbctl report --to /tmp/down.tar.gz", "/tmp/down.tar.gz"],
    ] as const) {
      const { status, stdout, stderr } = await run(standby, command);
      assert.equal(status, 0, stderr);
      assert.match(stdout, new RegExp(`^${file}: .* of ${standby.name}, without`, "m"));
      assert.match(
        stderr,
        new RegExp(`^Warning: ${active.name} is not in the report: .*there too$`, "m"),
      );
      const files = await must(standby, `tar -tzf ${file}`);
      assert.match(files, new RegExp(`^lb-cluster-report/${standby.name}/recording-.*rec$`, "m"));
    }
  });
});
