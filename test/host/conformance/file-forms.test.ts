/** The server is the judge of its own files: readiness and start agree with the real server. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { readText } from "../../../linux/host-checks/index.ts";
import { type FileForm, listPackagedForms, OWN_FORMS } from "./file-forms.ts";
import { TestHost } from "./host.ts";
import { HTTPD } from "./httpd.ts";
import { signal } from "./server-children.ts";
import { makeCertificate } from "./test-certificate.ts";

const AGENTS = {
  haproxy: "ocf:lb:haproxy",
  nginx: "ocf:heartbeat:nginx",
  httpd: "ocf:heartbeat:apache",
};
/** The addresses that HAProxy's examples listen on. */
const OF_EXAMPLES = ["192.168.1.10", "192.168.1.22", "192.168.200.10"];
const DEBIAN_VARIABLES =
  "export APACHE_RUN_USER=www-data APACHE_RUN_GROUP=www-data APACHE_PID_FILE=@/pid " +
  "APACHE_RUN_DIR=@ APACHE_LOCK_DIR=@ APACHE_LOG_DIR=@\n";

suite("the verdict of readiness is what the server does", function () {
  this.timeout(600_000);
  let host: TestHost;
  let number = 0;
  suiteSetup(() => {
    // It has no route out, so the addresses in the examples lead nowhere.
    host = new TestHost();
    for (const ip of OF_EXAMPLES) host.command("ip", "address", "add", `${ip}/32`, "dev", "lo");
    for (const name of ["haproxy", "nginx", "apache2"])
      execFileSync("cp", ["-a", `/etc/${name}`, host.etc]);
    const tls = join(host.folder, "tls");
    mkdirSync(tls);
    for (const name of ["site", "other"]) makeCertificate(tls, name);
    const text = ["crt", "key"].map((end) => readFileSync(`${tls}/site.${end}`, "utf8")).join("");
    writeFileSync(`${tls}/site.pem`, text);
    cpSync(`${tls}/site.crt`, `${tls}/locked.crt`);
    // Debian's examples for TLS expect these.
    cpSync(`${tls}/site.crt`, `${host.etc}/ssl/certs/ssl-cert-snakeoil.pem`);
    cpSync(`${tls}/site.key`, `${host.etc}/ssl/private/ssl-cert-snakeoil.key`);
    const lock = ["-aes128", "-passout", "pass:words", "-out", `${tls}/locked.key`];
    host.command("openssl", "pkey", "-in", `${tls}/site.key`, ...lock);
  });
  suiteTeardown(() => host?.close());
  teardown(() => {
    for (const pid of serversOf(host.folder)) signal(pid, "SIGKILL");
  });

  for (const form of [...OWN_FORMS, ...listPackagedForms()]) {
    test(`${form.server}: ${form.name}`, async () => {
      number += 1;
      const folder = join(host.folder, `form${number}`);
      const parameters = write(form, folder);
      const act = (action: string) =>
        host.act(AGENTS[form.server], action, {
          parameters,
          comingAddresses: [],
          timeoutMs: 20_000,
        });
      const blocking = (await act("readiness")).findings.filter((one) => one.severity === "blocks");
      try {
        const started = await act("start");
        const said = JSON.stringify([blocking, started.reason]);
        const runs = started.status === 0;
        // Whatever the host, a start fails only because the server itself has ended.
        if (form.runs === null) assert.doesNotMatch(started.reason, /does not serve/);
        else assert.equal(runs, form.runs, said);
        assert.equal(blocking.length === 0, runs, said);
        if (form.loads !== undefined) {
          const loaded = (await act("compared")).compared.filter(
            (one) => one.kind === "certificate",
          );
          assert.ok(loaded.some(({ name }) => name === join(folder, form.loads ?? "")));
        }
      } finally {
        await act("stop");
      }
      assert.deepEqual(serversOf(folder), []);
    });
  }

  test("haproxy is still found and stopped after a file is added to its options", async () => {
    const [form] = OWN_FORMS.filter(({ name }) => name === "a further -f");
    assert.ok(form !== undefined);
    const folder = join(host.folder, "added");
    const { options = "", ...others } = write(form, folder);
    const parameters = { ...others, envfiles: join(folder, "default") };
    const act = async (action: string) =>
      (await host.act(AGENTS.haproxy, action, { parameters })).status;
    assert.equal(await act("start"), 0);
    writeFileSync(parameters.envfiles, `EXTRAOPTS="${options}"\n`);
    assert.deepEqual([await act("monitor"), await act("stop"), serversOf(folder)], [0, 0, []]);
    assert.equal(await act("start"), 0);
    assert.match(host.command("ss", "-ltn"), /:443 /);
    writeFileSync(parameters.envfiles, "");
    assert.deepEqual([await act("monitor"), await act("stop"), serversOf(folder)], [0, 0, []]);
  });

  /** Writes the files; the agent's parameters. */
  function write({ server, files, options }: FileForm, folder: string): Record<string, string> {
    const fill = (text: string): string => text.replace(/(?<!\w)@/g, folder);
    cpSync(join(host.folder, "tls"), join(folder, "tls"), { recursive: true });
    // HAProxy's example for a site expects this one.
    cpSync(join(folder, "tls", "site.pem"), join(folder, "pub1.pem"));
    for (const [name, text] of Object.entries({ ...files, variables: DEBIAN_VARIABLES })) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), fill(text), { mode: 0o755 });
    }
    const main = join(folder, "main");
    const own = {
      haproxy: { conffile: main, pidfile: join(folder, "pid"), envfiles: "" },
      nginx: { configfile: main },
      httpd: { configfile: main, httpd: HTTPD, envfiles: join(folder, "variables") },
    }[server];
    return { ...own, ...(options === undefined ? {} : { options: fill(options) }) };
  }

  function serversOf(folder: string): number[] {
    const commandOf = (pid: number) => readText(`/proc/${pid}/cmdline`);
    return host.processes().filter((pid) => commandOf(pid).match(`${folder}.*/main`));
  }
});
