// Only root can give links to another user.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";
import { chooseIncluded } from "../inventory/choose-files.ts";

const SHARED = "app/shared/downloads";

suite("a site whose releases link to a shared folder", () => {
  let pair: DeployingPair;
  const run = (host: Host, script: string) =>
    pair.on(host, () => execFileSync("sh", ["-ec", script], { cwd: pair.site.top }));
  const offer = () => pair.on("ip1", () => chooseIncluded({ ...pair.source(), included: [] }, []));
  const listGaps = () =>
    pair.backUp("ip1").gaps.map(({ path, why }) => `${pair.site.short(path)} ${why}`);

  setup(async () => {
    // `init` includes nothing below /tmp.
    pair = new DeployingPair("/var/tmp");
    [pair.roots, pair.included] = [["app/current"], ["app/current"]];
    pair.put("both", { "": 0o755 });
    pair.put("ip1", {
      ...{ "app/releases/1/index": "start", "app/current": "-> releases/1" },
      ...{ "app/releases/1/downloads": "-> ../../shared/downloads", [`${SHARED}/a`]: "manual" },
    });
    run("ip1", "chown -hR daemon: app");
    await pair.deploy("ip1");
  });
  teardown(() => pair.remove());

  test("drift reports the folder that one host lacks, and deploy offers it", async () => {
    assert.deepEqual((await pair.compare()).warnings, [`ip2 is behind ip1: it lacks ${SHARED}`]);
    assert.deepEqual((await pair.deploy("ip1", { mayInclude: true })).newRoots, [SHARED]);
    pair.included = [...pair.included, SHARED];
    assert.equal((await pair.deploy("ip1", { mayInclude: true })).status, 0);
    assert.deepEqual([(await pair.compare()).warnings, listGaps()], [[], []]);
    // It is content, so the other host's new file stays.
    pair.put("ip2", { [`${SHARED}/b`]: "theirs" });
    pair.put("ip1", { [`${SHARED}/a`]: "new" });
    assert.equal((await pair.deploy("ip1")).status, 0);
    const read = (name: string) => readFileSync(pair.site.at(`${SHARED}/${name}`), "utf8");
    assert.deepEqual(
      pair.on("ip2", () => ["a", "b"].map(read)),
      ["new", "theirs"],
    );
  });

  test("init offers it, unless the server can write there", () => {
    assert.deepEqual(offer().map(pair.site.short), ["app/current", SHARED]);
    run("ip1", `chmod 777 ${SHARED}`);
    assert.deepEqual(offer().map(pair.site.short), ["app/current"]);
  });

  test("a target of another owner is reported without a command that copies it", async () => {
    run("ip1", `chown -R root: ${SHARED}`);
    const { remedies } = await pair.compare();
    assert.deepEqual(
      remedies.map(({ node, fix }) => [node, fix]),
      [["ip2", ""]],
    );
    assert.deepEqual(offer().map(pair.site.short), ["app/current"]);
  });

  test("nothing is told of a target that the link's owner cannot see", async () => {
    run("ip1", "chown -R root: app/shared; chmod 700 app/shared");
    assert.deepEqual((await pair.compare()).warnings, []);
  });

  test("a backup names the ACLs for a restore that cannot bring them back", () => {
    run("ip1", "setfacl -m u:bin:r conf/main.conf; setfacl -d -m u:bin:r app/releases/1");
    const listAcls = () => listGaps().filter((one) => one.endsWith(" acl"));
    assert.deepEqual(listAcls(), ["app/releases/1 acl", "conf/main.conf acl"]);
    run("ip1", "setfacl -m u:bin:x app");
    assert.deepEqual(listAcls(), ["app acl", "conf/main.conf acl"]);
  });

  test("a backup names that folder, a link that it does not follow, and an edit", () => {
    pair.put("ip1", { "conf/main.conf": "edited" });
    assert.deepEqual(listGaps(), [`${SHARED} not-included`, "conf/main.conf undeployed"]);
    run("ip1", `chown -R root: ${SHARED}`);
    assert.ok(listGaps().includes("app/releases/1/downloads foreign-link"));
  });
});
