/** The state that release 0.9.0 wrote, with two databases and a mail alert. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { must, openPair, type Pair, untilStatus } from "./pair.ts";
import {
  COMMENTS,
  countRows,
  NEWS,
  restoreOnEmptyHost,
  StoredSurroundings,
  VISITS,
} from "./stored-surroundings.ts";

const RELEASE = "0.9.0";
const TIMELINE = "lbctl timeline --since 2027-01-01";

suite(`pair: what release ${RELEASE} stored`, function () {
  this.timeout(300_000);
  let pair: Pair;
  const surroundings = new StoredSurroundings();

  suiteSetup(async () => {
    pair = await openPair();
    await surroundings.open(pair, RELEASE);
  });
  suiteTeardown(async () => {
    await surroundings.close();
    await pair?.lab.close();
  });

  test("the same resources run, all revisions are listed, and the witness answers", () =>
    surroundings.expectWorking(pair, 26));

  test("the timeout that init wrote is corrected, and the timeline says so", async () => {
    for (const host of pair.lab.hosts) {
      assert.doesNotMatch(await must(host, "lbctl property"), /witness-promise-timeout/);
    }
    const said = await must(pair.first, TIMELINE);
    assert.equal(said.match(/the cluster: corrects .*witness-promise-timeout is 0/g)?.length, 1);
  });

  test("both webhooks and the mail server are reached", async () => {
    const shown = await must(pair.first, "lbctl alert test");
    assert.equal(shown.match(/: done/g)?.length, 3, shown);
  });

  test("ip1 is behind for one page, and one database differs", async () => {
    await untilStatus(pair.first, "both differences are known", ({ drift }) => {
      const isBehind = (drift.remedies ?? []).some(({ node }) => node === "ip1");
      const names = drift.differences.map(({ name }) => name);
      return isBehind && names.toSorted().join() === [NEWS, VISITS].join();
    });
  });

  test("a deployment from ip2 brings the page, and leaves the databases alone", async () => {
    const { first, second } = pair;
    const news = second.readFile(NEWS);
    await must(second, "lbctl resource deploy webserver --yes");
    assert.equal(first.readFile(NEWS), news);
    const rows = [countRows(first, COMMENTS), countRows(first, VISITS), countRows(second, VISITS)];
    assert.deepEqual(await Promise.all(rows), [2, 2, 1]);
  });

  test("its backup puts the files and their ACLs in place on an empty host", async () => {
    await restoreOnEmptyHost(pair, RELEASE);
    const rows = [COMMENTS, VISITS].map((database) => countRows(pair.second, database));
    assert.deepEqual(await Promise.all(rows), [2, 2]);
  });
});
