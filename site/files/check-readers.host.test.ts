import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { checkPutting } from "./put-files.ts";
import { scanFiles } from "./scan-files.ts";

suite("a copy of a file where ACLs are in use", () => {
  let site: SiteFolder;
  const run = (script: string) => execFileSync("sh", ["-ec", script], { cwd: site.top });
  const NEW = "rm -rf 'a b'; mkdir -p 'a b/www'; cd 'a b'";
  const KEY = "install -m 640 -g daemon /dev/null www/key";
  const FOLDER = "chmod 700 .; setfacl -m u:daemon:x .";
  const INHERITED = "setfacl -dm u:nobody:r www";

  setup(() => {
    site = new SiteFolder();
    run("chmod 755 .");
  });
  teardown(() => site.remove());

  for (const [rule, source, target, who] of [
    ["the mask opens it to its group", `${KEY}; setfacl -m g::-,u:nobody:r www/key`, ":", "daemon"],
    ["a user is no longer kept out", "touch www/key; setfacl -m u:nobody:- www/key", ":", "nobody"],
    ["the other host's folder passes on a reader", KEY, INHERITED, "nobody"],
    ["a folder above admits another user", `${KEY}; chmod 700 .`, FOLDER, "daemon"],
    ["both hosts pass on the same reader", `${INHERITED}; ${KEY}; ${FOLDER}`, FOLDER, ""],
    ["an ACL only adds a reader", `${KEY}; setfacl -m u:nobody:r www/key`, ":", ""],
  ]) {
    test(`is ${who ? "refused" : "made"} if ${rule}`, () => {
      const scope = { trees: [site.at("a b/www/key")], shared: [], excluded: [] };
      run(`${NEW}; ${source}`);
      const { files } = scanFiles(scope, []);
      run(`${NEW}; ${target}`);
      const check = () => checkPutting({ scope, files }, []);
      if (who) assert.throws(check, new RegExp(`${who} could read .*/key"`));
      else check();
    });
  }

  test("is made from a release that records no ACLs", () => {
    const scope = { trees: [site.at("a b/www/key")], shared: [], excluded: [] };
    run(`${NEW}; ${INHERITED}; touch www/key; chmod 640 www/key`);
    const files = scanFiles(scope, []).files.map(({ acl: _acl, ...entry }) => entry);
    assert.equal(checkPutting({ scope, files }, []).length, 1);
  });
});
