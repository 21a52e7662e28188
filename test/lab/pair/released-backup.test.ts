/** The state and the backup that release 0.2.0 wrote, on real hosts. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { repositoryRoot } from "../index.ts";
import { must, openPair, type Pair, startBoth, stopBoth, untilServedBy } from "./pair.ts";

const KEPT = join(repositoryRoot(), "test/quick/released/kept/0.2.0");
const TENANT = "/etc/httpd/conf.d/a-tenant1.conf";
/** The client also plays the two backends that the stored files name. */
const CLIENTS = ["192.168.33.31/24", "192.168.33.32/24"];
const BACKEND = 'http.createServer((_, answer) => answer.end("shop")).listen(8080)';

suite("pair: what release 0.2.0 stored", function () {
  this.timeout(240_000);
  let pair: Pair;
  let backend: ChildProcess | undefined;
  const listRevisions = () => must(pair.first, "lbctl resource revisions webserver");

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: CLIENTS });
    backend = pair.lab.client.spawn(process.execPath, ["-e", BACKEND]);
    await must(pair.first, "until curl -s http://192.168.33.31:8080/; do sleep 0.1; done");
  });
  suiteTeardown(async () => {
    backend?.kill();
    await pair?.lab.close();
  });

  test("its backup brings the configuration and the server's files to empty hosts", async () => {
    for (const host of pair.lab.hosts) {
      await must(host, `rm -f /etc/httpd/conf.d/*; lbctl config restore ${KEPT}/backup.json`);
    }
    assert.equal(pair.second.readFile(TENANT), readFileSync(`${KEPT}/state/ip1${TENANT}`, "utf8"));
    await startBoth(pair);
    await untilServedBy(pair, "shop");
    assert.match(await must(pair.first, "lbctl status"), /Serving on/);
    await stopBoth(pair);
  });

  test("its state lists the same revisions, and can go back to one", async () => {
    for (const host of pair.lab.hosts) {
      const copy = `cp -r ${KEPT}/state/${host.name}/var/lib/lb-cluster /var/lib/`;
      await must(host, `rm -rf /var/lib/lb-cluster/*; ${copy}; chmod -R go= /var/lib/lb-cluster/*`);
    }
    await startBoth(pair);
    assert.equal((await listRevisions()).match(/^\W*\d+\s/gm)?.length, 6);
    await must(pair.first, "lbctl resource rollback webserver 1 --yes --force");
    assert.equal(pair.second.readFile(TENANT), undefined);
  });
});
