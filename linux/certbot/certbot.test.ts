import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import {
  checkRenewals,
  explainNotAdopted,
  isRenewedByDns,
  listSettingFiles,
  listStarters,
  pauseRenewals,
  readLineage,
  readSettingFile,
} from "./index.ts";
import { listScripts, stopsServer } from "./scripts.ts";

const SETTINGS = "version = 4.0.0\n[renewalparams]\naccount = 1f\nauthenticator = nginx\n";
const HOST = { servers: ["nginx"], starters: [] };

suite("certbot's files", () => {
  let home: string;
  setup(() => {
    home = mkdtempSync(join(tmpdir(), "lb-certbot-"));
  });
  teardown(() => rmSync(home, { recursive: true }));
  const read = (path: string): string => readFileSync(join(home, path), "utf8");
  function write(path: string, text = ""): string {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text, { mode: 0o755 });
    return join(home, path);
  }
  function lineageWith(more: string) {
    write("renewal/a.conf", SETTINGS + more);
    return readLineage("a", home);
  }

  test("a pause concerns the named lineages, and its end leaves the operator's own", async () => {
    const texts = [SETTINGS, SETTINGS, `${SETTINGS}autorenew = False\n`];
    const readAll = () => texts.map((_, at) => read(`renewal/${at}.conf`));
    for (const [at, text] of texts.entries()) write(`renewal/${at}.conf`, text);
    await pauseRenewals(["0", "2"], home);
    await pauseRenewals(["0", "2"], home);
    assert.deepEqual(
      readAll().map((text) => text.split("autorenew = False").length - 1),
      [1, 0, 1],
    );
    await pauseRenewals([], home);
    assert.deepEqual(readAll(), texts);
  });

  test("certbot's own notes and formatting are no change of a renewal file", () => {
    const compared = (text: string) => readSettingFile(write("renewal/a.conf", text));
    const notes = "[acme_renewal_info]\nari_retry_after = 2027-01-02T08:00:00\n";
    assert.equal(compared(SETTINGS + notes), SETTINGS);
    const byHand = `${SETTINGS}post_hook="echo a"  # why\nx='y z'\n\n`;
    assert.equal(
      compared(byHand),
      compared(`${SETTINGS}post_hook = echo a# why\nx = y z\n${notes}`),
    );
    assert.notEqual(compared(`${SETTINGS + notes}[more]\na = 1\n`), SETTINGS);
  });

  test("a renewal through DNS is known by its plugin or its challenge", () => {
    const manual = "authenticator = manual\npref_challs =";
    const settings = ["authenticator = dns-route53", `${manual} dns-01,`, `${manual} http-01,`, ""];
    const found = settings.map((more) => isRenewedByDns(lineageWith(more)));
    assert.deepEqual(found, [true, true, false, false]);
  });

  test("a renewal needs its account, scripts and credentials, but not what a hook writes", () => {
    const needed = [write("accounts/ca/dir/1f/regr.json"), write("build"), write("dns.ini")];
    write("accounts/ca/dir/2e/regr.json");
    const lineage = lineageWith(
      `renew_hook = "sh ${needed[1]} a,b > ${write("out.pem")}"\ndns_x_credentials = ${needed[2]}`,
    );
    assert.deepEqual(listSettingFiles(lineage), [join(home, "renewal/a.conf"), ...needed]);
  });

  test("files of the distribution that a hook uses are not the operator's scripts", () => {
    assert.deepEqual(
      listScripts(". /etc/os-release; . /etc/profile; /etc/init.d/nginx reload"),
      [],
    );
  });

  test("a stop is found in a setting, in its script and in a folder of hooks", () => {
    const stop = "systemctl stop nginx";
    assert.equal(explainNotAdopted(lineageWith(""), HOST), "");
    for (const hook of [stop, write("stop", stop)])
      assert.match(explainNotAdopted(lineageWith(`pre_hook = ${hook}`), HOST), /pre_hook stops/);
    write("renewal-hooks/pre/down", stop);
    assert.match(explainNotAdopted(lineageWith(""), HOST), /pre\/down stops/);
  });

  test("a missing plugin, account and timer are each a problem", () => {
    write("lib/python3.9/site-packages/certbot-4.dist-info/entry_points.txt", "webroot = x\n");
    const found = checkRenewals([lineageWith("")], { ...HOST, program: write("bin/certbot") });
    assert.match(found.map(({ text }) => text).join(), /plugin nginx.*account.*no timer/);
  });

  test("cron and an own timer start renewals; Debian's job does not under systemd", () => {
    const names = () => listStarters(home).map(({ name }) => name.replace(home, ""));
    write(
      "etc/cron.d/certbot",
      "0 */12 * * * root test \\! -d /run/systemd/system && certbot -q renew",
    );
    write("etc/crontab", "# 0 3 * * * root certbot renew");
    assert.deepEqual(names(), ["/etc/cron.d/certbot"]);
    write("run/systemd/system/own.timer", "[Timer]");
    write("etc/systemd/system/own.service", `ExecStart=/bin/sh ${write("renew", "certbot renew")}`);
    assert.deepEqual(names(), []);
    write("etc/systemd/system/timers.target.wants/own.timer");
    write("var/spool/cron/root", "@daily /usr/bin/certbot renew");
    assert.deepEqual(names(), ["own.timer", "/var/spool/cron/root"]);
  });

  for (const [line, isStop] of [
    ["service apache2 stop", true],
    ["/usr/sbin/nginx -s quit", true],
    ["PRE_HOOK=\"--pre-hook 'systemctl stop httpd.service'\"", true],
    ["kill $(cat /run/nginx.pid)", true],
    ["kill -HUP $(cat /run/nginx.pid)", false],
    ["systemctl restart nginx", false],
    ["certbot renew --pre-hook 'service exim stop' --post-hook 'service nginx reload'", false],
  ] as const) {
    test(`${line} stops the server: ${isStop}`, () => {
      assert.equal(stopsServer(line, ["nginx", "httpd"]), isStop);
    });
  }
});
