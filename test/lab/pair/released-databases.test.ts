/** The state that release 0.9.0 wrote, with two databases and a mail alert. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { keepOutput } from "../../quick/released/keep-output.ts";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { must, openPair, type Pair, run, untilStatus } from "./pair.ts";
import { restoreOnEmptyHost, StoredSurroundings, WEBHOOK } from "./stored-surroundings.ts";

const RELEASE = "0.9.0";
const NEWS = "/srv/blog/news.html";
const [COMMENTS, VISITS] = ["/srv/blog/comments.db", "/srv/counter/visits.db"];
const TIMELINE = "lbctl timeline --since 2027-01-01";
const COUNT_ROWS = `import sqlite3, sys
db = sqlite3.connect(f"file:{sys.argv[1]}?mode=ro", uri=True)
(table,), = db.execute("select name from sqlite_master where type = 'table'")
print(*db.execute(f"select count(*) from {table}").fetchone())`;

/** The commands of docs/reference/json.md, by the names of their released outputs. */
const OUTPUTS = {
  status: "lbctl status",
  "is-active": "lbctl is-active",
  simulate: "lbctl simulate --node-down ip1 --scores",
  verify: "lbctl verify",
  explain: "lbctl explain virtual_ip",
  failover: "lbctl explain --last-failover",
  timeline: TIMELINE,
  doctor: "lbctl doctor",
  history: "lbctl config history",
  probe: `lbctl drill probe http://${VIRTUAL_IP}/ --for 1s`,
  drills: "lbctl drill history",
  "standby-plan": "lbctl node standby ip1 --plan",
  drift: "lbctl drift",
  files: "lbctl resource files webserver",
  revisions: "lbctl resource revisions webserver",
  plan: `lbctl resource rollback webserver 22 --plan --overwrite --with-content=${NEWS}`,
  check: "lbctl resource check",
  certificates: "lbctl certificate list",
  properties: "lbctl property describe",
};

async function countRows(host: Host, database: string): Promise<number> {
  return Number(await must(host, `python3 - ${database}`, COUNT_ROWS));
}

async function keepJson(host: Host, name: string, line: string): Promise<void> {
  // Some of these commands exit with 1 or 4 for what they find.
  const { stdout, stderr } = await run(host, `${line} --output-format json`);
  assert.notEqual(stdout, "", `${line}: ${stderr}`);
  keepOutput(`${RELEASE}/${name}.json`, stdout);
}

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

  test("the commands for scripts answer in JSON", async () => {
    // A new agent has the counters of the heartbeat only after their first report. The margin of
    // the lease comes last, because the address has to be renewed first.
    await untilStatus(
      pair.first,
      "it has all counters",
      ({ counters }) => "leaseMarginMs" in counters,
    );
    for (const [name, line] of Object.entries(OUTPUTS)) await keepJson(pair.first, name, line);
    keepOutput(
      `${RELEASE}/configuration.json`,
      await must(pair.first, "lbctl cib export --format json"),
    );
  });

  test("a deployment from ip2 brings the page, and leaves the databases alone", async () => {
    const { first, second } = pair;
    const news = second.readFile(NEWS);
    await must(second, "lbctl resource deploy webserver --yes");
    assert.equal(first.readFile(NEWS), news);
    const rows = [countRows(first, COMMENTS), countRows(first, VISITS), countRows(second, VISITS)];
    assert.deepEqual(await Promise.all(rows), [2, 2, 1]);
  });

  test("a drill and the webhook report in JSON", async () => {
    await keepJson(pair.second, "drill", "lbctl drill run switchover --yes");
    keepOutput(`${RELEASE}/webhook.jsonl`, await must(pair.first, `curl -s ${WEBHOOK}`));
  });

  test("its backup puts the files and their ACLs in place on an empty host", async () => {
    await restoreOnEmptyHost(pair, RELEASE);
    const rows = [COMMENTS, VISITS].map((database) => countRows(pair.second, database));
    assert.deepEqual(await Promise.all(rows), [2, 2]);
  });
});
