import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";
import { restoreAcls, saveAcls } from "./saved-acls.ts";

const GRANT = "setfacl -m u:daemon:r $f";
const CLOSE = "chmod 640 $f";

for (const name of ["conf/users", "www/page"]) {
  suite(`the readers of ${name} after it is replaced`, () => {
    let pair: DeployingPair;
    const run = (host: Host, script: string) =>
      pair.on(host, () => execFileSync("sh", ["-ec", `f=${pair.site.at(name)}; ${script}`]));
    /** The kernel decides. */
    const listReaders = () =>
      ["daemon", "bin"].filter((user) => {
        const read = `setpriv --reuid ${user} --regid ${user} --clear-groups cat $f 2>&1 || :`;
        return String(run("ip2", read)).startsWith("text");
      });

    setup(() => {
      pair = new DeployingPair();
      pair.put("both", { [name]: "text", "www/index": "", "": 0o755 });
    });
    teardown(() => pair.remove());

    for (const [rule, source, target, change, readers] of [
      [
        "one that both hosts have added stays",
        `${CLOSE}; ${GRANT}`,
        `${CLOSE}; ${GRANT}`,
        ":",
        ["daemon"],
      ],
      ["so does one of the receiving host alone", CLOSE, `${CLOSE}; ${GRANT}`, ":", ["daemon"]],
      [
        "one that the source has removed goes",
        `${CLOSE}; ${GRANT}`,
        `${CLOSE}; ${GRANT}`,
        "setfacl -b $f",
        [],
      ],
      ["one that the source keeps by an ACL stays", ":", ":", `${CLOSE}; ${GRANT}`, ["daemon"]],
      ["none is added", CLOSE, CLOSE, GRANT, []],
      ["one that is kept out stays out", ":", "setfacl -m u:bin:- $f", ":", ["daemon"]],
    ] as const) {
      test(rule, async () => {
        run("ip1", source);
        run("ip2", target);
        await pair.deploy("ip1");
        await pair.compare();
        run("ip1", `${change}; echo more >>$f`);
        assert.equal((await pair.deploy("ip1")).stop, null);
        assert.deepEqual([String(run("ip2", "cat $f")), listReaders()], ["textmore\n", readers]);
      });
    }

    for (const [rule, acl] of [
      ["lets one user in", `chown :bin $f; chmod 600 $f; ${GRANT}`],
      ["keeps one user out", "setfacl -m u:bin:- $f"],
      ["opens its folder to one user", "d=${f%/*}; chown :bin $d; setfacl -m g::-,o::-,u:1:x $d"],
    ] as const) {
      test(`a restore adds no reader before it sets the ACL that ${rule}`, async () => {
        for (const host of ["ip1", "ip2"] as const) run(host, acl);
        assert.equal((await pair.deploy("ip1")).stop, null);
        const { text, acls } = pair.backUp("ip1");
        const saved = String(run("ip2", "getfacl -Rsp ${f%/*}"));
        const restore = () => pair.restore("ip2", text);
        restore();
        assert.deepEqual(listReaders(), ["daemon"], "a host that still has the ACL keeps it");
        pair.put("ip2", { conf: null, www: null });
        restore();
        assert.deepEqual(listReaders(), []);
        assert.deepEqual(
          pair.on("ip2", () => restoreAcls(acls)),
          [],
        );
        assert.equal(String(run("ip2", "getfacl -Rsp ${f%/*}")), saved);
        assert.deepEqual(listReaders(), ["daemon"]);
      });
    }

    test("a restore sets defaults, and no ACL through a link or over another one", async () => {
      run("ip1", `${CLOSE}; ${GRANT}; setfacl -d -m u:bin:r \${f%/*}`);
      const file = String(run("ip1", "realpath $f")).trim();
      const acls = pair.on("ip1", () => saveAcls([dirname(file), file]));
      for (const [change, left] of [
        ["mv $f $f.x; ln -s $PWD/$f.x $f", [file]],
        ["rm $f; mv $f.x $f; chown bin $f", [file]],
        [`${CLOSE}; chown root $f; setfacl -m u:daemon:- $f`, [file]],
        [`setfacl -b $f; ${CLOSE}`, []],
      ] as const) {
        run("ip2", change);
        assert.deepEqual(
          pair.on("ip2", () => restoreAcls(acls)),
          left,
          change,
        );
      }
      assert.match(String(run("ip2", "getfacl -p ${f%/*}")), /default:user:bin:r--/);
    });

    test("an undo brings back one that was removed", async () => {
      for (const host of ["ip1", "ip2"] as const) run(host, `${CLOSE}; ${GRANT}`);
      await pair.deploy("ip1");
      run("ip1", "setfacl -b $f; echo more >>$f");
      assert.equal((await pair.deploy("ip1", { breaksOn: "ip2" })).stop?.code, "pageBroken");
      assert.deepEqual(listReaders(), ["daemon"]);
    });
  });
}
