// Only root can give a checkout to another user, and `npm test` runs without it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { findWorkTree, readCheckout } from "./read-checkout.ts";

suite("the user of Git", () => {
  let place: SiteFolder;
  const run = (line: string) =>
    execFileSync("bash", ["-ec", line], { cwd: place.top, stdio: "pipe" });

  setup(() => {
    place = new SiteFolder();
    // The filter notes who runs it. Git needs it to compare a file that was touched.
    run(`umask 022; chmod 755 .; install -m 666 /dev/null users; git init -q home/site; cd home/site
      echo 'a filter=note' >.gitattributes; echo 1 >a; git add .
      git -c user.name=t -c user.email=t@example.com commit -qm first
      git worktree add -q ../../linked; touch -d 2001-01-01 a ../../linked/a
      git config filter.note.clean 'id -u >>${place.at("users")}; cat'`);
  });
  teardown(() => place.remove());

  for (const [what, change, top, user] of [
    ["root's own checkout", "true", "home/site", 0],
    ["a user's private checkout", "chown -R 1234 home; chmod -R go= home", "home/site", 1234],
    ["that of a user with an account", "chown -R 1 home", "home/site", 1],
    ["root's checkout in a user's folder", "chown 1234 home", "home/site", 1234],
    ["one whose settings a user owns", "chown 1234 home/site/.git/config", "home/site", 1234],
    ["one that a group shares", "chgrp -R 50 home; chmod -R g+w,o= home", "home/site", 65534],
    ["one that all can write", "chmod a+w home/site", "home/site", 65534],
    ["the same in a folder for root alone", "chmod -R a+w home; chmod 700 .", "home/site", 0],
    ["root's work tree of a user's repository", "chown -R 1234 home", "linked", 1234],
  ] as const) {
    test(`is ${user} in ${what}`, () => {
      run(change);
      assert.equal(readCheckout(place.at(top)).commit?.subject, "first");
      const users = fs.readFileSync(place.at("users"), "utf8").trim().split("\n");
      assert.deepEqual([...new Set(users)], [String(user)]);
    });
  }

  test("a repository in a folder like /tmp does not claim the folders beside it", () => {
    run("mkdir home/site/job");
    assert.equal(findWorkTree(place.at("home/site/job")), place.at("home/site"));
    run("chmod 1777 home/site");
    assert.equal(findWorkTree(place.at("home/site/job")), undefined);
  });
});
