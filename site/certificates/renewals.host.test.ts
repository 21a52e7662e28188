import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { setup, suite, teardown, test } from "mocha";
import { listChanges } from "../../agent/core/deployment/index.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import { withRenewals } from "./renewals.ts";

const NEW = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout";
const issue = (days: number, more = "", name = "shop") =>
  `openssl req -x509 ${NEW} key -out crt -subj /CN=${name} -days ${days} ${more}`;
const authority = (name: string, days = 9) =>
  `openssl req -x509 ${NEW} ../ca -out chain -subj /CN=${name} -days ${days}`;
const BY_CA = "-CA chain -CAkey ../ca";
const archive = (n: number) => `for f in key crt; do mv $f "$f"${n}; ln -s "$f"${n} $f; done`;

suite("older files that replace a certificate", () => {
  let site: SiteFolder;
  setup(() => {
    site = new SiteFolder();
    site.put({ "conf/main": "" });
  });
  teardown(() => site.remove());

  for (const [rule, before, after, kept] of [
    ["a renewal stays with its key", issue(1), issue(2), "crt key"],
    [
      "also with the old key",
      issue(1),
      "openssl req -x509 -key key -out crt -subj /CN=shop",
      "crt",
    ],
    [
      "and with its chain",
      `${authority("a")}; ${issue(1, BY_CA)}`,
      `${authority("b")}; ${issue(2, BY_CA)}`,
      "chain crt key",
    ],
    [
      "and with its links",
      `${issue(1)}; ${archive(1)}`,
      `rm key crt; ${issue(2)}; ${archive(2)}`,
      "crt crt2 key key2",
    ],
    ["one for another site goes", issue(1), issue(2, "", "blog"), ""],
    [
      "a self-signed one does not outlast an authority's",
      `${authority("a")}; ${issue(1, BY_CA)}`,
      issue(2),
      "",
    ],
    ["a trusted authority is configuration", authority("a"), authority("a", 20), ""],
    ["so is a damaged file", issue(1), "echo half >crt", ""],
  ] as const) {
    test(rule, () => {
      const scope = { trees: [site.at("conf")], shared: [], excluded: [] };
      const store = new RevisionStore(site.at("store"));
      const run = (line: string) =>
        execSync(`set -e; ${line}; echo edit >>main`, { cwd: site.at("conf"), stdio: "pipe" });
      run(before);
      const { files } = scanFiles(scope, []);
      for (const one of files) if (one.kind === "file") store.addFile(one.path, one.content);
      store.settle();
      run(after);
      const changes = listChanges(files, withRenewals(store, scope, files));
      assert.equal(changes.map(({ path }) => path.split("/").at(-1)).join(" "), kept);
    });
  }
});
