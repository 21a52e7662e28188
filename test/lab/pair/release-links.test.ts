// A site that a deployment user publishes. Each test goes on from the one before.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { must, openPair, type Pair, run } from "./pair.ts";

const ROOT = repositoryRoot();
const RECIPE = readFileSync(`${ROOT}/docs/recipes/publish-with-sudo.md`, "utf8");
const SITE = "/var/www/docs";
/** The checkout may lie where root alone can read. */
const PROGRAMS = "/run/for-all";
const PATH = `${PROGRAMS}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`;
const NGINX = `pid /run/nginx.pid; error_log /var/log/nginx-error.log; events {}
http { access_log off; server { listen 80; root ${SITE}/current/public; } }
`;
const release = (name: string, shared: string) => `cd ${SITE}
  mkdir -p releases/${name}/public shared/${shared}
  echo ${name} >releases/${name}/public/index.html
  echo ${shared} >shared/${shared}/a; ln -s ${SITE}/shared/${shared} releases/${name}/public/`;

suite("pair: a deployment user publishes releases", function () {
  this.timeout(600_000);
  let pair: Pair;
  let ip1: Host;
  const asPublisher = (script: string) =>
    run(ip1, `PATH=${PATH} setpriv --reuid=publisher --regid=4814 --clear-groups sh -e`, script);
  const getFromStandby = async (path: string) =>
    (await pair.lab.client.run("curl", ["-sf", `http://192.168.33.19${path}`])).stdout.trim();

  suiteSetup(async () => {
    pair = await openPair();
    ip1 = pair.first;
    for (const host of pair.lab.hosts) {
      await must(
        host,
        `echo publisher:x:4814:4814::/:/bin/sh >>/etc/passwd; echo publisher:x:4814: >>/etc/group
        echo 'publisher:*:1::::::' >>/etc/shadow
        mkdir -p ${PROGRAMS} && cp -r ${ROOT}/dist ${ROOT}/bin ${PROGRAMS}
        chmod -R go+rX ${PROGRAMS}
        echo 'Defaults secure_path=${PATH}' >/etc/sudoers.d/path; chmod 440 /etc/sudoers.d/path`,
      );
    }
    await must(ip1, `cat >/etc/nginx/nginx.conf; install -d -o publisher ${SITE}`, NGINX);
    await asPublisher(`${release("1", "downloads")}; ln -s releases/1 current`);
  });
  suiteTeardown(() => pair?.lab.close());

  test("init includes the folder that the release links to", async () => {
    const init = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --profile vm --yes`;
    const said = await must(ip1, init);
    await must(pair.second, "lbctl join -", `${/^lbc2:\S+$/m.exec(said)}\n`);
    assert.equal(await getFromStandby("/downloads/a"), "downloads");
  });

  test("the recipe lets that user publish a release with a new shared folder", async () => {
    const commands = (RECIPE.match(/^ {4}.*/gm) ?? []).join("\n");
    for (const host of pair.lab.hosts) await must(host, `set -e; PATH=${PATH}\n${commands}`);
    const typed = (RECIPE.match(/(?<=^\$ ).*/gm) ?? []).join("\n").replaceAll("/srv/docs", SITE);
    const { status, stdout, stderr } = await asPublisher(`${release("2", "manuals")}\n${typed}`);
    assert.equal(status, 0, stdout + stderr);
    assert.deepEqual(await Promise.all(["/", "/manuals/a"].map(getFromStandby)), ["2", "manuals"]);
    assert.match(await must(ip1, "lbctl resource revisions webserver"), /publisher/);
  });

  test("that user can add no option", async () => {
    const { stderr } = await asPublisher("sudo -n lbctl resource deploy webserver --yes --force");
    assert.match(stderr, /password is required/);
  });
});
