import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  appendFileSync,
  chownSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { renderRsync } from "../../base/index.ts";
import type { PathRole } from "../../resource-agents/server-process/site-path.ts";
import type { Files } from "../../test/support/site/site-folder.ts";
import { type Host, SitePair } from "../../test/support/site/site-pair.ts";
import { restartsInPlace, type SiteSource, takeInventory } from "../inventory/index.ts";

/** The user of a pool of php-fpm, which no server's configuration names. */
const POOL = 54_321;
const pictures = (folder: string, count: number, from = 0): Files =>
  Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`${folder}/${from + at}.jpg`, `photo ${from + at}`]),
  );

suite("data that a host has never got", () => {
  let pair: SitePair;
  const missing = async (): Promise<readonly string[]> => {
    // A host samples the places that only the other one knows in its next scan.
    await pair.compare();
    const { report, peerReport } = await pair.compare();
    const [here, there] = [report, peerReport].map(({ missingData = [] }, at) =>
      missingData.map(({ name, from }) => {
        return `ip${(from === "here") === (at === 0) ? 2 : 1} lacks ${pair.site.short(name)}`;
      }),
    );
    assert.deepEqual(there, here, "both hosts say the same");
    return here ?? [];
  };
  const give = (host: Host, folder: string): void =>
    pair.on(host, () => chownSync(pair.site.at(folder), POOL, POOL));
  const use = (roles: Record<string, PathRole>, more: Partial<SiteSource> = {}): void => {
    pair.input = () => ({ source: pair.site.source(roles, more) });
  };
  const useUnit = (roles: Record<string, PathRole>, stores: string[], users = [`${POOL}`]) =>
    use(roles, { writer: { users, open: [], code: [], stores: stores.map(pair.site.at) } });
  const runSql = (host: Host, name: string, script: string): void => {
    // It ends without a checkpoint, as a running server would leave its files.
    const program = `import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1]); db.executescript(sys.argv[2]); os._exit(0)`;
    pair.on(host, () => execFileSync("python3", ["-c", program, pair.site.at(name), script]));
  };
  const keepsAddress = (): boolean =>
    pair.on("ip1", () => restartsInPlace(pair.input("ip1").source ?? assert.fail(), []));

  setup(() => {
    pair = new SitePair();
    pair.put("both", { "www/index.html": "one", "www/shop.css": "a" });
  });
  teardown(() => pair.remove());

  test("uploads are missing until they are copied, and later ones raise no alarm", async () => {
    pair.put("both", { "www/uploads": 0o777, "www/uploads/default.png": "x" });
    pair.put("ip1", pictures("www/uploads", 20));
    assert.deepEqual(await missing(), ["ip2 lacks www/uploads"]);
    pair.put("ip2", pictures("www/uploads", 1));
    assert.deepEqual(await missing(), ["ip2 lacks www/uploads"]);
    pair.put("ip2", pictures("www/uploads", 20));
    assert.deepEqual(await missing(), []);
    pair.put("ip1", pictures("www/uploads/2027/files", 900));
    pair.restart("ip1");
    assert.deepEqual(await missing(), []);
  });

  test("the first upload into a folder that was empty on both hosts is noticed", async () => {
    pair.put("both", { "www/uploads": 0o777, "www/uploads/.gitkeep": "-" });
    assert.deepEqual(await missing(), []);
    pair.put("ip1", pictures("www/uploads", 1));
    const { report } = await pair.compare("routine");
    assert.equal(report.missingData?.length, 1);
  });

  test("a host that was replaced has to get them again", async () => {
    pair.put("both", { "www/uploads": 0o777, ...pictures("www/uploads", 20) });
    assert.deepEqual(await missing(), []);
    pair.put("ip2", { "www/uploads": null });
    pair.restart("ip2", { losesState: true });
    assert.deepEqual(await missing(), ["ip2 lacks www/uploads"]);
  });

  for (const folder of ["www/uploads", "www/photos", "storage"]) {
    test(`${folder} of another user than the server's counts`, async () => {
      pair.put("ip1", pictures(folder, 5));
      give("ip1", folder);
      assert.deepEqual(await missing(), [`ip2 lacks ${folder}`]);
      pair.put("ip2", pictures(folder, 5));
      assert.deepEqual(await missing(), []);
    });
  }

  test("uploads count apart from the code in a root that the server owns", async () => {
    pair.put("both", { www: 0o777, ...pictures("www/theme", 100) });
    pair.put("ip1", pictures("www/content/uploads", 5));
    give("ip1", "www/content/uploads");
    assert.deepEqual(await missing(), ["ip2 lacks www/content/uploads"]);
  });

  test("caches, logs, sessions, pages and the standby's leftovers are quiet", async () => {
    for (const name of ["cache", "page_cache", "logs", "sessions", "tmp", "cache-of-root/pages"])
      pair.put("ip1", { [`www/${name}`]: 0o777, ...pictures(`www/${name}`, 3) });
    pair.put("ip1", { "www/var": 0o777, "www/var/sess_1": "a", "www/var/error.log.1": "b" });
    pair.put("ip1", pictures("www/media", 3));
    pair.put("ip2", { "www/uploads": 0o777, ...pictures("www/uploads", 3) });
    assert.deepEqual(await missing(), []);
  });

  test("releases with other names, which a publisher owns, are quiet", async () => {
    for (const [host, release] of [
      ["ip1", "releases/41"],
      ["ip2", "releases/42"],
    ] as const) {
      pair.put(host, { www: `-> ${release}`, ...pictures(`${release}/media`, 3) });
      pair.put(host, { [`${release}/app.js`]: `built on ${host}` });
      for (const folder of [release, `${release}/media`]) give(host, folder);
    }
    assert.deepEqual(await missing(), []);
  });

  test("a folder that the standby mounts from the active host is quiet", async () => {
    pair.put("ip1", { "www/uploads": 0o777, ...pictures("www/uploads", 3) });
    pair.input = (host) => ({ mounts: host === "ip2" ? [pair.site.at("www/uploads")] : [] });
    assert.deepEqual(await missing(), []);
  });

  for (const mode of ["delete", "wal"]) {
    test(`a database counts once it has rows, also after a move (journal: ${mode})`, async () => {
      pair.put("both", { "private/shop/VERSION": "1", shop: "-> private/shop" });
      useUnit({}, ["shop"]);
      const create = `pragma journal_mode = ${mode}; create table orders (what)`;
      for (const host of ["ip1", "ip2"] as const) runSql(host, "shop/orders", create);
      assert.deepEqual(await missing(), []);
      runSql("ip1", "shop/orders", "insert into orders values ('tea')");
      assert.deepEqual(await missing(), ["ip2 lacks shop"]);
      pair.active = "ip2";
      runSql("ip2", "shop/orders", "insert into orders values ('rum')");
      assert.deepEqual(await missing(), ["ip2 lacks shop"]);
    });
  }

  test("uploads that a release reaches through a link are missing too", async () => {
    useUnit({ "app/release": "folder" }, [], []);
    pair.put("both", { "app/release/attachments": "-> ../shared/att", "app/release/main": "" });
    pair.put("ip1", pictures("app/shared/att", 20));
    assert.deepEqual(await missing(), ["ip2 lacks app/shared/att"]);
  });

  test("a copy keeps what it replaces, and counts although its source goes on", async () => {
    useUnit({}, ["shop"]);
    pair.put("ip2", { "shop/orders.jsonl": "own\n" });
    pair.put("ip1", { "shop/orders.jsonl": "1\n2\n" });
    assert.deepEqual(await missing(), ["ip2 lacks shop"]);
    const [file, keepsIn] = [pair.site.at("shop/orders.jsonl"), pair.site.at("kept/1")];
    // A copy is known by its times, which have to be a second apart.
    await pause(pair.on("ip1", () => statSync(file).mtimeMs) + 1100 - Date.now());
    pair.follow(`on ip1: ${renderRsync({ to: "ip2", paths: [pair.site.at("shop")], keepsIn })}`);
    assert.equal(
      pair.on("ip2", () => readFileSync(join(keepsIn, file), "utf8")),
      "own\n",
    );
    pair.on("ip1", () => appendFileSync(file, "3\n"));
    assert.deepEqual(await missing(), []);
  });

  const UNNAMED: Readonly<Record<string, readonly [Record<string, PathRole>, string, string]>> = {
    "in its working folder": [{ app: "folder" }, "app/data/orders.txt", "app/data"],
    "in a file that it names": [{ "o.jsonl": "guessed" }, "o.jsonl", "o.jsonl"],
  };
  for (const [where, [roles, file, place]] of Object.entries(UNNAMED)) {
    test(`a unit of root has data ${where}, which was never included`, async () => {
      useUnit(roles, [], []);
      pair.put("both", { "app/main.py": "", "app/logs/today.txt": "started" });
      assert.deepEqual([await missing(), keepsAddress()], [[], false]);
      pair.put("ip1", { [file]: "an order" });
      assert.deepEqual([await missing(), keepsAddress()], [[`ip2 lacks ${place}`], true]);
    });
  }

  test("a packaged server's bookkeeping and a publisher's pages are no data", async () => {
    useUnit({ lib: "folder", www: "root" }, [], ["nobody"]);
    pair.put("ip1", { lib: 0o777, "lib/root.key": "a", "lib/dhcp.leases": "b" });
    pair.put("both", pictures("www/media", 3));
    give("ip1", "www/media");
    assert.deepEqual([await missing(), keepsAddress()], [[], false]);
  });

  test("a folder of the unit's user in /srv counts, although no file names it", () => {
    const folder = mkdtempSync("/srv/lb-test-");
    try {
      writeFileSync(join(folder, "orders"), "an order");
      const paths = [{ path: "/etc/systemd/system/lb-test.service", role: "unit" }] as const;
      use({}, { paths, writer: { users: [`${POOL}`], open: [], code: [] } });
      assert.equal(keepsAddress(), false);
      chownSync(folder, POOL, POOL);
      assert.equal(keepsAddress(), true);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test("accepted data is still copied and saved", () => {
    pair.put("ip1", { "www/uploads": 0o777, ...pictures("www/uploads", 3) });
    const take = (...ignored: readonly string[]) => {
      const source = pair.site.source(
        { www: "root" },
        { included: [pair.site.at("www")], ignored },
      );
      const { items, scope } = pair.on("ip1", () => takeInventory(source, []));
      return { items, saved: scope.data };
    };
    assert.deepEqual(take().saved, [pair.site.at("www/uploads")]);
    assert.deepEqual(take(`data:${pair.site.at("www/uploads")}`, "data:*"), take());
  });

  test("an empty folder of state keeps the address, unless it is on shared storage", () => {
    pair.put("ip1", { shop: 0o700 });
    useUnit({}, ["shop"]);
    const source = pair.input("ip1").source ?? assert.fail();
    assert.deepEqual([keepsAddress(), restartsInPlace(source, [pair.site.top])], [true, false]);
  });
});
