import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Host } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { formPair, must, openPair, type Pair, refused, run, until } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const ROOT = repositoryRoot();
const PASSWORD = "hunter2word";
/** The groups, and a member of each; Zoe is in none. */
const GROUPS = ["haclient:x:4801:nina", "haadmin:x:4802:olga"];
const USERS = ["nina:x:4811:4811", "olga:x:4812:4812", "zoe:x:4813:4813"];
/** The checkout may lie where root alone can read. */
const PROGRAMS = "/run/for-all";

suite("pair: who may do what", function () {
  this.timeout(300_000);
  let pair: Pair;
  let host: Host;

  suiteSetup(async () => {
    pair = await openPair();
    host = pair.first;
    for (const each of pair.lab.hosts) {
      await must(
        each,
        `sed -i '/^haclient:/d; /^haadmin:/d' /etc/group
        printf '%s\\n' ${GROUPS.join(" ")} >>/etc/group
        printf '%s::/:/bin/sh\\n' ${USERS.join(" ")} >>/etc/passwd
        mkdir -p ${PROGRAMS}/bin && cp -r ${ROOT}/dist ${ROOT}/bin ${PROGRAMS}
        cp ${ROOT}/packaging/pacemaker-tools/* ${PROGRAMS}/bin && chmod -R go+rX ${PROGRAMS}`,
      );
    }
    await formPair(pair);
    const mail = `lbctl alert create id=m path=mail options password=${PASSWORD}`;
    await must(host, `lbctl resource create db ocf:heartbeat:Dummy --wait; ${mail}`);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(() => pair?.lab.close());

  test("the client on the page of the API works, and is told what is wrong", async () => {
    const page = readFileSync(`${ROOT}/docs/reference/api.md`, "utf8");
    const [, program = ""] = /```js\n(.*?)```/s.exec(page) ?? [];
    await must(host, "cat >/tmp/standby.cjs", program.replace("/usr/lib/lb-cluster", ROOT));
    const client = `NODE_PATH=${ROOT}/node_modules node /tmp/standby.cjs`;
    assert.equal(await must(host, `${client} ip2 on`), "webcluster: saved on ip1 and ip2\n");
    assert.match(await must(host, "lbctl status"), /ip2.*standby/i);
    await must(host, `${client} ip2 off`);
    // The long ones are shortened, one of them in the middle of a character.
    for (const node of ["nosuch", `nosuch${"😀".repeat(200)}`, `nosuch-${"😀".repeat(200)}`]) {
      const { stderr } = await run(host, `${client} ${node} on`);
      assert.match(stderr, /INVALID_ARGUMENT: .*nosuch/);
    }
  });

  /** The line as this user would run it after a login. */
  const as = (user: string, line: string) => {
    const path = `${PROGRAMS}/bin:${dirname(process.execPath)}:/usr/sbin:/usr/bin:/sbin:/bin`;
    return `PATH=${path} setpriv --reuid=${user} --regid=65534 --init-groups ${line}`;
  };

  for (const line of [
    "lbctl status",
    "lbctl metrics",
    "lbctl timeline",
    "lbctl verify",
    "lbctl drift",
    "lbctl resource disable db --plan",
    "crm_mon -1",
    "crm_mon --output-as=xml",
    "crm_resource --list",
    "cibadmin --query",
    "pcs status",
  ]) {
    test(`a member of haclient may run ${line}`, async () => {
      assert.notEqual(await must(host, as("nina", line)), "");
    });
  }

  test("a member of haclient gets no password, whatever asks the agent", async () => {
    for (const line of ["lbctl cib export", "lbctl config --output-format json"]) {
      const { status, stdout, stderr } = await run(host, as("nina", line));
      assert.equal(status, 0, stderr);
      assert.ok(stdout.includes("(hidden)") && !stdout.includes(PASSWORD), stdout);
      assert.match(stderr, /^Warning: .* \(hidden\)/);
    }
    assert.ok((await must(host, "lbctl cib export")).includes(PASSWORD));
  });

  for (const line of [
    "resource disable db",
    "resource create x ocf:heartbeat:Dummy --plan",
    "node attribute ip1 a=1",
    "stonith confirm ip2 --force",
    "alert test m",
    "cluster stop",
  ]) {
    test(`a member of haclient is refused ${line}, and the timeline says so`, async () => {
      await refused(host, as("nina", `lbctl ${line}`), {
        status: 3,
        says: ["only root and members of the group haadmin", "usermod -aG haadmin nina"],
      });
      const timeline = await must(host, "lbctl timeline --full");
      assert.match(timeline, new RegExp(`commandRefused by="nina via .*command="lbctl ${line}`));
    });
  }

  test("a member of haadmin may change everything", async () => {
    await must(host, as("olga", "lbctl resource disable db --wait"));
    assert.match(await must(host, as("olga", "lbctl resource status")), /db.*Stopped \(disabled\)/);
    // The coordinator records a change, and its events reach the other host a little later.
    await until("the timeline names olga", async () => {
      const why = await must(host, "lbctl timeline");
      return why.includes("olga: lbctl resource disable db") ? { value: true, why } : { why };
    });
  });

  test("who is in no group may not even look", async () => {
    const says = ["haclient reads, haadmin changes", "usermod -aG haclient zoe"];
    await refused(host, as("zoe", "lbctl status"), { status: 3, says });
  });

  test("who became a member after the login is told to log in again", async () => {
    await must(host, "sed -i 's/^haadmin:.*/&,nina/' /etc/group");
    const line = as("nina", "lbctl resource enable db").replace("--init-groups", "--groups=4801");
    await refused(host, line, { status: 3, says: ["nina is in haadmin now: log in again"] });
    await must(host, as("nina", "lbctl resource enable db"));
  });
});
