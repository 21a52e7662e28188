import assert from "node:assert/strict";
import { mock } from "node:test";
import { setup, suite, teardown, test } from "mocha";
import {
  ACCESS_EXAMPLES,
  listExampleFiles,
  listExpected,
  nameExample,
} from "../../test/support/site/access-examples.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { ServedFiles } from "./served-files.ts";

suite("what a stranger gets, by the configuration", () => {
  let folder: SiteFolder;
  setup(() => {
    folder = new SiteFolder();
  });
  teardown(() => folder.remove());

  function judge(name: string, path: string): string {
    const served = new ServedFiles({ name, site: folder.source({}) }, []);
    const ways = served.listWays({ real: folder.at(path), named: folder.at(path) });
    const open = ways.filter(({ keepsOut }) => keepsOut === "nobody");
    if (open.length === 0) return "closed";
    return open.some(({ conditions }) => conditions.length === 0) ? "open" : "doubtful";
  }

  for (const example of ACCESS_EXAMPLES) {
    test(nameExample(example), () => {
      folder.put(listExampleFiles(example, folder.top));
      for (const { path, verdict } of listExpected(example))
        assert.equal(judge(example.server, path), verdict, path);
    });
  }

  test("of many sites that share a folder, one that gives a file to all decides", () => {
    const servers = ["deny all;", "", "", ""].map(
      (rule) => `server { root ${folder.at("www")}; ${rule} }`,
    );
    folder.put({ "conf/main.conf": `http { ${servers.join(" ")} }` });
    const served = new ServedFiles({ name: "nginx", site: folder.source({}) }, []);
    const asked = served.roots.map(({ site }) => mock.method(site, "listWays").mock);
    const file = { real: folder.at("www/a"), named: folder.at("www/a") };
    assert.ok(served.isPublic(file));
    assert.deepEqual(
      asked.map((one) => one.callCount()),
      [1, 1, 0, 0],
    );
    const sites = served.roots.map(({ site }) => site);
    assert.ok(served.isClosedIn(new Set(sites.slice(0, 1)), file));
    assert.ok(!served.isClosedIn(new Set(sites), file));
  });

  test("a name that a client has chosen cannot make an expression run for ever", () => {
    const rules = "location ~ ^/(a+)+b$ { deny all; }";
    folder.put({ "conf/main.conf": `http { server { root ${folder.at("www")}; ${rules} } }` });
    assert.equal(judge("nginx", `www/${"a".repeat(200)}`), "open");
  });
});
