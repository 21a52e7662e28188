// Deployments that take too long for CI: `npm run test:long -- deploy`.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { endChild } from "../run-command.ts";
import { MEMBER, openSite, type Site } from "./deploy-site.ts";
import { holds, must, refused, statusOf, untilTrue } from "./pair.ts";

const DEPLOY = "lbctl resource deploy webserver --yes";
const NAME = "www.example.com";
const NO_MAIL = "--register-unsafely-without-email";
const MORE_MEMORY_MAX_MIB = 100;

/** Memory of the product's programs on a host; pages that they share count once. */
function readMib(host: Host): number {
  const kib = host.processes().map(({ pid }) => {
    try {
      const isOurs = /lb-(?:agent|deploy|heartbeat)|lbctl/.test(
        readFileSync(`/proc/${pid}/cmdline`, "utf8"),
      );
      const text = isOurs ? readFileSync(`/proc/${pid}/smaps_rollup`, "utf8") : "";
      return Number(/^Pss: +(\d+)/m.exec(text)?.[1] ?? 0);
    } catch {
      return 0; // It has ended.
    }
  });
  return kib.reduce((sum, one) => sum + one, 0) / 1024;
}

suite("pair: certbot, and large deployments", function () {
  this.timeout(900_000);
  let site: Site;
  const holder = async (): Promise<Host> => ((await holds(site.first)) ? site.first : site.second);

  suiteSetup(async () => {
    site = await openSite("apache");
  });

  suiteTeardown(() => site?.close());

  test("examples/certbot gets a first certificate, which both hosts then have", async () => {
    const { lab, folder, main } = site;
    const example = (name: string) =>
      readFileSync(join(repositoryRoot(), "examples/certbot", name), "utf8");
    const home = join(lab.folder, "pebble");
    mkdirSync(home);
    const keys = { certificate: "ca.crt", privateKey: "ca.key" };
    const pebble = { listenAddress: `${MEMBER}:14000`, httpPort: 80, tlsPort: 443, ...keys };
    writeFileSync(join(home, "pebble.json"), JSON.stringify({ pebble }));
    writeFileSync(join(home, "hosts"), `${VIRTUAL_IP} ${NAME}\n`);
    const make = "openssl req -x509 -newkey rsa -nodes -keyout ca.key -out ca.crt -subj /CN=ca";
    await lab.client.run("sh", ["-c", `${make} -addext subjectAltName=IP:${MEMBER}`], {
      cwd: home,
    });
    // It asks for the page, and finds the name in a hosts file that only it sees.
    const strict = "PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0";
    const start = `mount --bind hosts /etc/hosts && ${strict} exec pebble -config pebble.json >log`;
    const authority = lab.client.spawn("unshare", ["--mount", "sh", "-c", start], { cwd: home });
    const trust = "export REQUESTS_CA_BUNDLE=/tmp/ca.crt";
    const expectServed = async (): Promise<void> => {
      const shake = `openssl s_client -connect ${VIRTUAL_IP}:443 </dev/null | openssl x509`;
      const { stdout } = await lab.client.run("sh", ["-c", shake]);
      const files = lab.hosts.map((host) =>
        must(host, `cat /etc/letsencrypt/live/${NAME}/cert.pem`),
      );
      assert.deepEqual(await Promise.all(files), [stdout, stdout]);
    };
    try {
      for (const host of lab.hosts) {
        await must(host, "cat >/tmp/ca.crt", readFileSync(join(home, "ca.crt"), "utf8"));
        await must(host, "mkdir /var/www/acme");
      }
      await must(site.first, "lbctl resource update webserver deploy_include=/etc/letsencrypt");
      const alias = "LoadModule alias_module modules/mod_alias.so\n";
      await must(
        site.first,
        `cat >${folder}/tenants/00-acme.conf; ${DEPLOY}`,
        alias + example("acme.conf"),
      );
      const server = `--server https://${MEMBER}:14000/dir --agree-tos ${NO_MAIL}`;
      const live = `/etc/letsencrypt/live/${NAME}`;
      const named = [
        `SSLCertificateFile ${live}/fullchain.pem`,
        `SSLCertificateKeyFile ${live}/privkey.pem`,
      ].join("\\n");
      await must(
        await holder(),
        `${trust}; certbot certonly -n --webroot -w /var/www/acme -d ${NAME} ${server} &&
          sed -i 's,SSLCertificateFile.*,${named},' ${main} && ${DEPLOY}`,
      );
      await expectServed();
    } finally {
      await endChild(authority);
    }
  });

  const many = (count: number) =>
    `seq ${count} | sed 's/.*/# & of ${count}/' | split -l 1 -a 4 - f`;
  const large = (mb: number) => `head -c ${mb}000000 /dev/urandom >large`;
  const sizes = [
    ["one file", "echo one >small"],
    ["1,000 files", many(1000)],
    ["9,900 files", many(9900)],
    ["6 MB", large(6)],
    ["60 MB", large(60)],
  ];
  const tookMs: number[] = [];
  for (const [name, make] of sizes) {
    test(`${name}: no token is late, and memory stays within its bound`, async () => {
      const { lab, first, second, folder } = site;
      await must(second, `rm -rf ${folder}/bulk`);
      await must(first, `rm -rf ${folder}/bulk; mkdir ${folder}/bulk; cd ${folder}/bulk; ${make}`);
      const isIdle = async (host: Host) =>
        (await must(host, "ps -eo args")).includes("lb-deploy") === false;
      for (const host of lab.hosts) await untilTrue("lb-deploy has ended", () => isIdle(host));
      const [before, idle] = [await statusOf(first), lab.hosts.map(readMib)];
      let moreMib = 0;
      const sampling = setInterval(() => {
        moreMib = Math.max(
          moreMib,
          ...lab.hosts.map((host, at) => readMib(host) - (idle[at] ?? 0)),
        );
      }, 250);
      const beganAt = performance.now();
      await must(first, `${DEPLOY} --overwrite`).finally(() => clearInterval(sampling));
      tookMs.push(performance.now() - beganAt);
      const after = await statusOf(first);
      console.log(`      tokens at most ${after.counters["delayMs"]} ms late`);
      console.log(`      ${Math.round(tookMs.at(-1) ?? 0)} ms, ${Math.round(moreMib)} MiB more`);
      await must(
        second,
        `cd ${folder}/bulk; md5sum -c --quiet`,
        await must(first, `cd ${folder}/bulk; md5sum *`),
      );
      const late = ({ ring, counters }: typeof after) => [
        ring,
        counters["tokensLost"],
        counters["pauses"],
      ];
      assert.deepEqual(late(after), late(before));
      assert.ok(moreMib <= MORE_MEMORY_MAX_MIB);
    });
  }

  test("time grows no faster than the size, and more is refused", async () => {
    const [, few = 0, all = 0, small = 0, whole = 0] = tookMs;
    assert.ok(all <= 10 * few && whole <= 10 * small, String(tookMs));
    const line = `truncate -s 65000000 ${site.folder}/bulk/large; ${DEPLOY}`;
    await refused(site.first, line, { status: 2, says: ["64 MB"] });
  });
});
