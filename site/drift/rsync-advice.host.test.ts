import assert from "node:assert/strict";
import { existsSync, readFileSync, statSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import type { Files } from "../../test/support/site/site-folder.ts";
import { SitePair } from "../../test/support/site/site-pair.ts";

const MANY = Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`r1/${at}.html`, "new"]));

/** Changes on ip1. Meanwhile ip2 gets an upload and a page of its own. */
const CHANGES: Readonly<Record<string, Files>> = {
  "an edit of the same size": { "r1/index.html": "two" },
  "a new folder and a removed one": { "r1/js/lib/a.js": "", "r1/css": null },
  "a file in the place of a folder": { "r1/css": "text" },
  "the mode of the root": { r1: 0o750 },
  "names that a shell would read": { "r1/it's $(a) *.html": "", "r1/-rf": "" },
  "a name with a line break": { "r1/a\nb": "" },
  "more than a report holds, with a removal": { ...MANY, "r1/css": null },
};

suite("the advised rsync line", () => {
  let pair: SitePair;
  const read = (name: string) => pair.on("ip2", () => readFileSync(pair.site.at(name), "utf8"));
  const followAll = async (): Promise<void> => {
    const { remedies } = await pair.compare();
    assert.notDeepEqual(remedies, []);
    for (const { fix } of remedies) pair.follow(fix);
    assert.deepEqual((await pair.compare()).warnings, []);
  };

  setup(async () => {
    pair = new SitePair();
    pair.put("both", { "r1/index.html": "one", "r1/css/a.css": "", "r1/about.html": "old" });
    pair.put("both", { "r1/uploads": 0o777, www: "-> r1" });
    await pair.compare();
  });
  teardown(() => pair.remove());

  for (const [name, files] of Object.entries(CHANGES)) {
    test(`copies ${name}, and keeps the other host's changes`, async () => {
      pair.put("ip1", files);
      pair.put("ip2", { "r1/about.html": "new", "r1/uploads/1": "upload" });
      await followAll();
      assert.deepEqual([read("r1/about.html"), read("r1/uploads/1")], ["new", "upload"]);
      for (const [path, value] of Object.entries(files))
        assert.equal(
          pair.on("ip2", () => existsSync(pair.site.at(path))),
          value !== null,
        );
    });
  }

  test("copies a release and its link, and leaves the old release alone", async () => {
    pair.put("ip1", { "r2/index.html": "two", www: "-> r2" });
    await followAll();
    assert.deepEqual([read("www/index.html"), read("r1/index.html")], ["two", "one"]);
  });

  test("changes no folder above the files, and copies nothing past a closed one", async () => {
    pair.input = () => ({ source: pair.site.source({ "a/home/www": "root" }) });
    const modes = () =>
      pair.on("ip2", () => ["a", "a/home"].map((one) => statSync(pair.site.at(one)).mode & 0o777));
    pair.put("ip1", { "a/home/www/index.html": "closed", "a/home": 0o710 });
    pair.put("ip2", { "a/home": 0o755, a: 0o711 });
    await assert.rejects(followAll(), /first close .*a\/home to others/);
    assert.throws(() => read("a/home/www/index.html"), { code: "ENOENT" });
    pair.put("ip2", { "a/home": null });
    await followAll();
    assert.deepEqual(modes(), [0o711, 0o710]);
    pair.put("ip1", { "a/home/www/new.html": "closed" });
    pair.put("ip2", { "a/home": 0o700 });
    await followAll();
    assert.deepEqual(modes(), [0o711, 0o700]);
  });

  test("either choice ends a conflict", async () => {
    for (const at of [0, 1]) {
      const texts = [`first ${at}`, `second ${at}`] as const;
      pair.put("ip1", { "r1/index.html": texts[0] });
      pair.put("ip2", { "r1/index.html": texts[1] });
      pair.follow((await pair.compare()).remedies[0]?.choices[at]?.command ?? "");
      assert.deepEqual([(await pair.compare()).warnings, read("r1/index.html")], [[], texts[at]]);
    }
  });
});
