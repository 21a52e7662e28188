import assert from "node:assert/strict";
import { once } from "node:events";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Host } from "../index.ts";
import { formPair, must, openPair, type Pair, refused, run, untilTrue } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** Words that a shell would take apart or replace. */
const ODD = `a  b 'c' "d" $HOME \`id\` \\ ; # é\nnext`;
const KEYS = "ssh-keygen -q -t ed25519 -N '' -f";
/** A plain server; the second port is that of a host without lbctl. */
const SERVER = `PidFile none
HostKey /etc/ssh/lab_host
AuthorizedKeysFile /etc/ssh/lab_user.pub
StrictModes no
PermitRootLogin yes
UsePAM no`;
const CLIENT = `Host other bare 192.168.33.19
  HostName ip2
  User root
  IdentityFile /etc/ssh/lab_user
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
Host bare
  Port 23`;

suite("pair: --host runs a command on the other host", function () {
  this.timeout(300_000);
  let pair: Pair;
  let here: Host;
  let there: Host;

  suiteSetup(async () => {
    pair = await openPair();
    [here, there] = [pair.first, pair.second];
    await formPair(pair);
    await must(here, `${KEYS} /etc/ssh/lab_user; cat >/etc/ssh/ssh_config`, CLIENT);
    const key = await must(here, "cat /etc/ssh/lab_user.pub");
    await must(there, "cat >/etc/ssh/lab_user.pub", key);
    await must(there, `${KEYS} /etc/ssh/lab_host; cat >/etc/ssh/lab_config`, SERVER);
    await must(
      there,
      `mkdir -p /run/sshd; sed -i 's/^root:[^:]*/root:*/' /etc/shadow
      server="$(command -v sshd || echo /usr/sbin/sshd) -f /etc/ssh/lab_config"
      $server -p 22 -o "SetEnv PATH=$PATH" && $server -p 23 -o "SetEnv PATH=/usr/bin:/bin"`,
    );
  });
  startEachTestSettled(() => pair);
  suiteTeardown(() => pair?.lab.close());

  test("before and after the command, with its output and its exit code", async () => {
    const json = "--output-format json";
    for (const line of [`--host other status ${json}`, `status ${json} --host=other`]) {
      assert.match(await must(here, `lbctl ${line}`), /"localNode": "ip2"/);
    }
    await refused(here, "lbctl resource enable nothing --host other", {
      status: 2,
      says: ['"nothing"'],
    });
  });

  test("words arrive as they were typed", async () => {
    const file = "/tmp/odd";
    await must(here, `cat >${file}`, ODD);
    await must(here, `lbctl --host other node attribute ip2 note="$(cat ${file})"`);
    const cib: unknown = JSON.parse(await must(there, "lbctl cib export --format json"));
    assert.ok(JSON.stringify(cib).includes(JSON.stringify(ODD)), JSON.stringify(cib));
  });

  test("standard input goes there for a command that reads it, and to no other", async () => {
    const read = "lbctl cib export | lbctl --host other verify -";
    assert.match(await must(here, read), /^Nothing is wrong/);
    const loop = 'while read -r name; do lbctl --host "$name" version >/dev/null; echo x; done';
    assert.equal(await must(here, loop, "other\nother\n"), "x\nx\n");
  });

  test("a question is asked on the terminal here", async () => {
    for (const output of ["", " | cat"]) {
      const line = `lbctl --host other cluster destroy${output}`;
      const { stdout } = await run(here, `script -qec '${line}' /dev/null`, "n\n");
      assert.match(stdout, /Continue\? \[y\/N\] [\s\S]*not done: nothing was removed/);
    }
    await must(there, "lbctl status");
  });

  test("Ctrl-C ends the command there", async () => {
    const line = "lbctl --host other timeline --follow";
    const shown = here.spawn("script", ["-qec", line, "/dev/null"]);
    const ended = once(shown, "exit");
    await once(shown.stdout ?? assert.fail("no output"), "data");
    const isFollowing = () => there.processes().some(({ command }) => command.includes("--follow"));
    assert.ok(isFollowing());
    shown.stdin?.write("\u0003");
    await ended;
    await untilTrue("the command has ended", () => !isFollowing());
  });

  test("cluster stop and start take the name of the other node, as with pcs", async () => {
    await must(here, "lbctl cluster stop ip2");
    await untilTrue("the other agent has ended", () => there.agentPids().length === 0);
    await must(here, "lbctl cluster start ip2 ip1");
    await must(there, "lbctl status");
    await refused(here, "lbctl cluster stop ip3", { status: 2, says: ["'ip3'", "ip1, ip2"] });
  });

  const rows = [
    ["--host -v status", 2, 'found "-v", expected a host name'],
    ["--host 'a b' status", 2, 'found "a b"'],
    ["status --host", 2, "found none"],
    ["--host other status --host ip2", 2, "given twice, first as other"],
    ["--host other cib import /tmp/cib.xml", 2, "would be a file on other; use -"],
    ["--host other metrics --to /tmp/a.prom", 2, "would be a file on other"],
    ["--host other report", 2, "leave out --host"],
    ["--host other as crm_mon", 2, "ssh other crm_mon"],
    ["--host nowhere status", 3, "nowhere: cannot connect with ssh: Could not resolve hostname"],
    ["--host ip1 status", 3, "ip1: cannot connect with ssh: connect to host ip1 port 22"],
    ["--host bare status", 3, "bare: lbctl is not installed"],
  ] as const;
  for (const [words, status, says] of rows) {
    test(`lbctl ${words} is one clear line`, async () => {
      await refused(here, `lbctl ${words}`, { status, says: [says] });
    });
  }

  test("without ssh on this host one line says so", async () => {
    await must(here, `mkdir -p /tmp/bare && ln -s "$(command -v node)" /tmp/bare`);
    const line = "lbctl=$(command -v lbctl); PATH=/tmp/bare /bin/sh $lbctl --host ip2 status";
    await refused(here, line, { status: 3, says: ["ssh, which is not installed"] });
  });
});
