import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { VIRTUAL_IP } from "../index.ts";
import { byRole, DEPLOY, MEMBER, openSite, type Site, statusAt } from "./deploy-site.ts";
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
    assert.match(said, /^\/tmp\/both\.tar\.gz: recordings, .* of ip[12] and ip[12], without lines/);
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

suite("pair: a report of a site that is full of markers", function () {
  this.timeout(240_000);
  let site: Site;

  suiteSetup(async () => {
    site = await openSite("nginx");
  });
  suiteTeardown(() => site?.close());

  test("has none of them, and its recordings replay", async () => {
    const [active, standby] = await byRole(site);
    const file = site.tenantFile("t2");
    const lines = [
      "access_log /var/log/httpd/MARKlog.log;",
      "add_header X-Key MARKheader;",
      `location /MARKprefix/ { proxy_pass http://${MEMBER}:8082/MARKbackend/; }`,
      `location /dead/ { proxy_pass http://${MEMBER}:8099; } # MARKcomment`,
    ];
    await must(active, `cat >${file}`, `${lines.join("\n")}\n`);
    await must(active, `${DEPLOY} --force`);
    const track = "ocf:lb:track 'script=/bin/echo -u admin:MARKargument' clone";
    await must(active, `lbctl resource create app ${track} --wait`);
    for (let round = 0; round < 10; round++) {
      for (const path of ["/t1/MARKshare", "/dead/MARKbroken?MARKquery"]) {
        await statusAt(site, VIRTUAL_IP, path);
      }
    }
    await must(active, "echo MARKpage >/var/www/html/MARKfile.html");
    await must(active, `echo 'add_header X-Edit MARKedit;' >>${file}`);
    await must(standby, `echo 'MARKdirective on;' >>${file}`);
    assert.match((await run(active, "lbctl resource check")).stdout, /MARKdirective/);
    assert.match((await run(active, "lbctl drift")).stdout, /MARKedit/);
    assert.match((await run(standby, `${DEPLOY} --overwrite`)).stderr, /MARKdirective/);

    await must(active, "lbctl report --to /tmp/site.tar.gz && tar -xzf /tmp/site.tar.gz -C /tmp");
    const folder = "/tmp/lb-cluster-report";
    const found = await run(active, `grep -rao 'MARK[a-z]*' ${folder}`);
    assert.deepEqual([found.status, found.stdout], [1, ""]);
    for (const { name } of site.lab.hosts) {
      await must(active, `grep -F '${file}' ${folder}/${name}/drift.txt`);
      await must(active, `grep -F '${file}:' ${folder}/${name}/timeline.txt`);
      await must(
        active,
        `for one in ${folder}/${name}/*.rec; do lb-agent replay $one || exit; done`,
      );
    }
  });
});
