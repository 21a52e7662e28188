import assert from "node:assert/strict";
import { existsSync, readFileSync, renameSync, statSync, utimesSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { type Command, DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import type { Host } from "../../test/support/site/site-pair.ts";

const LOGIN = "location /staff/ { auth_basic staff; }";
const DENIAL = "location /staff/ { deny all; }";
const PAY = "www/staff/pay";

suite("a command that takes an access rule back", () => {
  let pair: DeployingPair;
  const render = (rules: string, root = "www") =>
    `http { server { root ${pair.site.at(root)}; ${rules} } }`;
  const hasRule = (host: Host) =>
    pair.on(host, () => readFileSync(pair.site.at("conf/main.conf"), "utf8").includes("staff"));

  /** Files have coarse times, so it waits until they differ from those of all earlier writes. */
  async function put(host: Host | "both", files: Record<string, string | null>): Promise<void> {
    const startMs = Date.now();
    const readClock = (): number => {
      pair.site.put({ clock: "" });
      return statSync(pair.site.at("clock")).ctimeMs;
    };
    while (pair.on("ip1", readClock) <= startMs + 1) await nextTurn();
    pair.put(host, files);
  }

  async function deploy(rules: string, files: Record<string, string | null> = {}): Promise<void> {
    await put("ip1", { ...files, "conf/main.conf": render(rules) });
    assert.equal((await pair.deploy("ip1")).status, 0);
  }

  /** The host and the files for which it is refused, or its exit status. */
  async function rollBack(command: Command = {}): Promise<string | number> {
    const { status, stop } = await pair.deploy("ip1", { revision: 0, ...command });
    return stop?.code === "wouldOpen" ? pair.site.short(`${stop.node} ${stop.opened}`) : status;
  }

  setup(async () => {
    pair = new DeployingPair();
    pair.agentType = "nginx";
    pair.put("ip1", { "www/index": "1", "www/staff/old": "1" });
    await deploy("");
  });
  teardown(() => pair.remove());

  for (const rules of [LOGIN, DENIAL]) {
    test(`stops for a file that came with the rule: ${rules}`, async () => {
      await deploy(rules, { [PAY]: "1", "www/news": "1" });
      assert.equal(await rollBack({ isAgreed: true, overwrites: true }), `ip1 ${PAY}`);
      assert.deepEqual([hasRule("ip1"), hasRule("ip2")], [true, true]);
    });

    test(`stops for a public page that was rewritten with the rule: ${rules}`, async () => {
      await deploy(rules, { "www/staff/old": "2" });
      assert.equal(await rollBack(), "ip1 www/staff/old");
      assert.equal(await rollBack({ withContent: true }), 0);
    });

    test(`goes on if all files were public before: ${rules}`, async () => {
      await put("ip2", { "www/staff/upload": "1" });
      await deploy(rules);
      assert.deepEqual([await rollBack(), hasRule("ip2")], [0, false]);
    });
  }

  test("goes on with --force, or if it removes the file too", async () => {
    await deploy(LOGIN, { [PAY]: "1" });
    assert.equal(await rollBack({ contentPaths: [pair.site.at(PAY)] }), 0);
    assert.ok(!pair.on("ip2", () => existsSync(pair.site.at(PAY))));
    await deploy(LOGIN, { [PAY]: "2" });
    assert.equal(await rollBack({ isForced: true }), 0);
  });

  test("stops for an upload that only the other host has, however old it looks", async () => {
    await deploy(LOGIN);
    await put("ip2", { [PAY]: "1" });
    pair.on("ip2", () => utimesSync(pair.site.at(PAY), 1, 1));
    assert.equal(await rollBack(), `ip2 ${PAY}`);
  });

  test("stops for an upload that came between the edit and its deployment", async () => {
    pair.included = [];
    await put("ip1", { "conf/main.conf": render(LOGIN) });
    await put("ip1", { [PAY]: "1" });
    await put("ip1", {});
    await pair.deploy("ip1");
    await deploy(`${LOGIN} gzip on;`);
    assert.equal(await rollBack({ revision: 2 }), `ip1 ${PAY}`);
  });

  test("stops for an old folder that was moved behind the rule", async () => {
    await put("ip1", { "home/reports/a": "1" });
    await deploy(LOGIN);
    await put("ip1", {});
    const [from, to] = [pair.site.at("home/reports"), pair.site.at("www/staff/reports")];
    pair.on("ip1", () => renameSync(from, to));
    assert.equal(await rollBack(), "ip1 www/staff/reports/a");
  });

  test("of several deployments, only those with the rule count", async () => {
    await deploy("gzip on;", { "www/staff/public": "1" });
    await deploy(LOGIN);
    await deploy(`${LOGIN} gzip on;`, { [PAY]: "1" });
    assert.equal(await rollBack({ revision: 2 }), `ip1 ${PAY}`);
    assert.equal(await rollBack(), 0);
  });

  test("goes on if another rule takes the place of this one", async () => {
    await deploy(DENIAL);
    await deploy(LOGIN, { [PAY]: "1" });
    assert.equal(await rollBack(), 0);
  });

  test("stops for a rule that was made by hand on both hosts, and deployed later", async () => {
    await put("both", { "conf/main.conf": render(LOGIN) });
    await put("both", { [PAY]: "1" });
    assert.equal(await rollBack({ revision: 2, overwrites: true }), `ip1 ${PAY}`);
    await put("ip1", {});
    await pair.deploy("ip1");
    assert.equal(await rollBack(), `ip1 ${PAY}`);
  });

  test("stops for a file beside a root that has been narrowed", async () => {
    const files = { "www/public/index": "1", "www/.env": "1" };
    await put("ip1", { ...files, "conf/main.conf": render("", "www/public") });
    await pair.deploy("ip1");
    assert.equal(await rollBack(), "ip1 www/.env");
  });

  test("stops for a file behind a link", async () => {
    await deploy("", { "shared/old": "1", "www/staff/files": "-> ../../shared" });
    await deploy(LOGIN);
    await put("ip1", { "shared/pay": "1" });
    assert.equal(await rollBack(), "ip1 shared/pay");
  });

  test("stops if it takes a .htaccess file back, and leaves what that guards", async () => {
    pair.agentType = "apache";
    const main = `Listen 80\nDocumentRoot ${pair.site.at("www")}\n<Directory />\nAllowOverride All`;
    await put("ip1", { "conf/main.conf": main, "www/staff/.htaccess": "Options -Indexes" });
    await pair.deploy("ip1");
    await put("ip1", { "www/staff/.htaccess": "Require valid-user", [PAY]: "1" });
    await pair.deploy("ip1");
    assert.equal(await rollBack({ withContent: true }), `ip1 ${PAY}`);
  });

  test("for a unit, it stops if a line goes that looks like a login", async () => {
    pair.writer = { users: [], open: [], code: [] };
    await deploy("\nbasic_auth /staff/* {\nann 1", { [PAY]: "1" });
    await deploy("\nbasic_auth /staff/* {\nann 2", { [PAY]: "2" });
    assert.equal(await rollBack(), 0);
    assert.equal(await rollBack(), `ip1 ${PAY}`);
  });

  test("a restore stops too, unless the backup has the file without the rule", async () => {
    const { text } = pair.backUp("ip1");
    await deploy(LOGIN);
    await put("ip2", { "www/staff/old": "1" });
    await pair.checkRestore("ip2", text);
    await put("ip2", { [PAY]: "1" });
    await assert.rejects(pair.checkRestore("ip2", text), /wouldOpen .*staff\/pay$/);
  });

  test("a revision that only the other host's restore has skipped counts", async () => {
    const { text } = pair.backUp("ip2");
    await deploy(LOGIN);
    await put("ip1", { [PAY]: "1" });
    pair.included = [];
    pair.restore("ip2", text);
    await deploy(`${LOGIN} gzip on;`);
    assert.equal(await rollBack({ revision: 2 }), `ip1 ${PAY}`);
  });

  /** Deploys a folder with these rules and pages, and gives the same as `rollBack`. */
  async function handIn(rules: string, pages: Record<string, string> = {}) {
    const folder = new SiteFolder();
    for (const [name, text] of Object.entries({ ...pages, "conf/main.conf": render(rules) }))
      folder.put({ [pair.site.at(name)]: text });
    const result = await rollBack({ revision: null, from: folder.top, overwrites: true });
    folder.remove();
    return result;
  }

  test("a folder that drops the rule publishes its pages, and stops for an upload", async () => {
    assert.equal(await handIn(LOGIN, { "www/staff/page": "1" }), 0);
    await put("ip2", { [PAY]: "1" });
    assert.equal(await handIn("", { "www/staff/page": "1" }), `ip2 ${PAY}`);
    await put("ip2", { [PAY]: null });
    assert.equal(await handIn("", { "www/staff/page": "1" }), 0);
  });

  test("a folder that drops the rule stops for a page that was deployed in place", async () => {
    await deploy(LOGIN, { [PAY]: "1" });
    assert.equal(await handIn(""), `ip1 ${PAY}`);
  });

  test("a folder may reword a rule whose effect is not known, and may not drop it", async () => {
    const block = (own: string) => `if ($remote_addr !~ ${own}) { return 403; }`;
    await deploy(block("^10"), { [PAY]: "1" });
    assert.equal(await handIn(""), `ip1 ${PAY}`);
    assert.equal(await handIn(block("^10|^172")), 0);
  });

  test("a join stops for the closed files of the joining host's own site", async () => {
    pair.restart("ip2", { losesState: true });
    await put("ip2", { "conf/main.conf": render(LOGIN), [PAY]: "1" });
    assert.equal(await rollBack({ revision: null, overwrites: true }), `ip2 ${PAY}`);
  });
});
