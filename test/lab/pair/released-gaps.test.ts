/** The state that release 0.8.0 wrote, with an accepted gap of its backups and a proxy. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { must, openPair, type Pair, untilStatus } from "./pair.ts";
import { restoreOnEmptyHost, StoredSurroundings } from "./stored-surroundings.ts";

const NEWS = "/srv/blog/news.html";

suite("pair: what release 0.8.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  const surroundings = new StoredSurroundings();

  suiteSetup(async () => {
    pair = await openPair();
    await surroundings.open(pair, "0.8.0");
  });
  suiteTeardown(async () => {
    await surroundings.close();
    await pair?.lab.close();
  });

  test("the same resources run, all revisions are listed, and the witness answers", () =>
    surroundings.expectWorking(pair, 22));

  test("both webhooks are reached, the second through the proxy", async () => {
    const shown = await must(pair.first, "lbctl alert test");
    assert.equal(shown.match(/: done/g)?.length, 2, shown);
  });

  test("only the host that has not accepted its gap warns of it in a backup", async () => {
    const backup = "lbctl config backup 2>&1 >/dev/null";
    assert.equal(await must(pair.first, backup), "");
    assert.match(await must(pair.second, backup), /^Warning: .*\/srv\/docs\/host\.txt/m);
  });

  test("ip1 is behind for one page, which a deployment from ip2 brings", async () => {
    await untilStatus(pair.first, "ip1 is behind for one page", ({ drift }) => {
      const isBehind = (drift.remedies ?? []).some(({ node }) => node === "ip1");
      return isBehind && drift.differences.map(({ name }) => name).join() === NEWS;
    });
    const news = pair.second.readFile(NEWS);
    await must(pair.second, "lbctl resource deploy webserver --yes");
    assert.equal(pair.first.readFile(NEWS), news);
  });

  test("its backup puts the files and their ACLs in place on an empty host", () =>
    restoreOnEmptyHost(pair, "0.8.0"));
});
