import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killQuietly } from "../index.ts";
import { ALONE, CLOCK_AHEAD, type Fault, type Night, TLS, TOGETHER } from "./night-faults.ts";
import {
  formGuidePair,
  httpdPids,
  must,
  openPair,
  type Pair,
  run,
  until,
  untilServing,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** A server with a certificate; both hosts get the same. */
const TLS_CONF = `LoadModule socache_shmcb_module modules/mod_socache_shmcb.so
LoadModule ssl_module modules/mod_ssl.so
Listen 443
<VirtualHost *:443>
SSLEngine on
SSLCertificateFile ${TLS}/a.pem
SSLCertificateKeyFile ${TLS}/a.key
</VirtualHost>
`;
const MAKE_CERTIFICATE =
  `mkdir -p ${TLS} && openssl req -x509 -newkey rsa:2048 -nodes -days 365 ` +
  `-subj /CN=www.example.com -keyout ${TLS}/a.key -out ${TLS}/a.pem`;

suite("pair: what lbctl status prints for a fault ends it", function () {
  this.timeout(300_000);
  let pair: Pair;
  let night: Night;
  let slowestMs = 0;

  suiteSetup(async () => {
    pair = await openPair();
    const [first, second] = pair.lab.hosts;
    await must(first, MAKE_CERTIFICATE);
    await must(second, `mkdir -p ${TLS}`);
    for (const name of ["a.pem", "a.key"]) await copy(first, second, `${TLS}/${name}`);
    for (const host of pair.lab.hosts)
      await must(host, "cat >>/etc/httpd/conf/httpd.conf", TLS_CONF);
    await formGuidePair(pair);
    // These tests look at failures that last until a cleanup.
    await must(pair.first, "lbctl property set auto-recovery=false");
  });

  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    // An operator waits a minute at most; on a busy machine this tells what has become of that.
    console.log(`  status: the slowest fault was named after ${(slowestMs / 1000).toFixed(1)} s`);
    await pair?.lab.close();
  });

  /** The lines below WARNINGS that say this. */
  async function warnings(host: Host, says: RegExp): Promise<readonly string[]> {
    const { stdout } = await run(host, "lbctl status");
    const [, below = ""] = stdout.split("\nWARNINGS:\n");
    return below.split("\n").filter((line) => says.test(line));
  }

  async function named(host: Host, says: RegExp): Promise<string> {
    const probe = async () => {
      const [line] = await warnings(host, says);
      return line === undefined ? { why: "no such warning" } : { value: line, why: "" };
    };
    const since = performance.now();
    const line = await until(`${host.name} says ${says}`, probe);
    slowestMs = Math.max(slowestMs, performance.now() - since);
    return line;
  }

  /** Stands in for ssh between the hosts, which the lab has not. */
  async function copy(from: Host, to: Host, path: string): Promise<void> {
    await must(to, `cat >${path}`, await must(from, `cat ${path}`));
  }

  /** Types what stands after `to fix:`. The lab has no systemd, and no time server. */
  async function obey(line: string): Promise<void> {
    const [, fix] = /; to fix: (.*)$/.exec(line) ?? assert.fail(`no command: ${line}`);
    for (const step of (fix ?? "").split("; then ")) {
      const [, place, command = step] = /^on (both hosts|\S+): (.*)$/.exec(step) ?? [];
      const isBoth = place === "both hosts";
      const hosts = pair.lab.hosts.filter(
        ({ name }) => isBoth || name === (place ?? night.active.name),
      );
      for (const host of hosts) await type(host, command);
    }
  }

  async function type(host: Host, command: string): Promise<void> {
    const [, path, target] = /^scp -p (\S+) (\S+):\1$/.exec(command) ?? [];
    const standIns: Readonly<Record<string, string>> = {
      "systemctl restart lb-agent": "lbctl cluster stop && lbctl cluster start",
      // The operator confirms the plan.
      "lbctl resource deploy webserver": `${command} --yes`,
      "timedatectl set-ntp true": `rm -f ${CLOCK_AHEAD}`,
    };
    if (path !== undefined) await copy(host, pair.lab.host(target ?? ""), path);
    else await must(host, standIns[command] ?? command);
  }

  async function check({ says, first, leaves, end, isAskedOnActiveOnly }: Fault): Promise<void> {
    const { active, standby } = night;
    if (isAskedOnActiveOnly === undefined) await named(standby, says);
    // After a failure the node is looked at before anything can end it, and that is said first.
    const line = await named(
      active,
      end === undefined ? new RegExp(`${says.source}.*; to fix: `) : says,
    );
    if (end === undefined) {
      await first?.(night);
      await obey(line);
    } else {
      assert.match(line, /; look at: \S|on \S+: .*, then verify: \S/);
      await end(night);
    }
    await untilTrue(`${says} is over`, async () => (await warnings(active, says)).length === 0);
    if (leaves !== undefined) for (const host of pair.lab.hosts) await must(host, leaves);
  }

  async function plant(faults: readonly Fault[]): Promise<void> {
    const active = await untilServing(pair);
    night = { pair, active, standby: pair.lab.peerOf(active) };
    for (const fault of faults) await fault.plant(night);
  }

  test("a server that hangs is replaced, and the second line says why it was away", async () => {
    const active = await untilServing(pair);
    for (const pid of httpdPids(active)) killQuietly(pid, "SIGSTOP");
    const says =
      /^.*\n.*webserver failed on ip\d: no answer, and its processes [\d, ]+ are stopped/;
    const isSaid = async () => says.test(await must(active, "lbctl status"));
    await untilTrue("it is said", isSaid);
    await untilServing(pair);
  });

  for (const faults of TOGETHER) {
    suite(`${faults.length} faults at the same time`, () => {
      suiteSetup(() => plant(faults));
      for (const fault of faults) test(fault.name, () => check(fault));
    });
  }

  for (const fault of ALONE) {
    test(fault.name, async () => {
      await plant([fault]);
      await check(fault);
    });
  }
});
