import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteTeardown, test } from "mocha";

/** Prints the number of listeners of both servers, without descriptors and then with them. */
const PROGRAM = `import fs from "node:fs";
  import { readHaproxyConfig } from "./resource-agents/haproxy/read-config.ts";
  import { readNginxConfig } from "./resource-agents/nginx/read-config.ts";
  const [folder] = process.argv.slice(1);
  const nginx = { configFile: folder + "/nginx.conf", options: [] };
  const build = { prefix: folder, pidFile: "", errorLog: "", accessLog: "", options: [] };
  const haproxy = { binary: "/", configPaths: [folder + "/haproxy.cfg"], environment: {}, folder };
  const count = async () => [
    readNginxConfig(nginx, build).listens.length,
    (await readHaproxyConfig({}, haproxy)).binds.length,
  ];
  const taken = [];
  try { for (;;) taken.push(fs.openSync("/dev/null")); } catch {}
  const during = await count();
  for (const file of taken) fs.closeSync(file);
  console.log(during.join(), (await count()).join());`;

/** The same for httpd, whose files are read after a child has listed them. That child is a mock. */
const PROGRAM_OF_HTTPD = `import fs from "node:fs";
  import { readRunConfig } from "./resource-agents/apache/run-config.ts";
  const [folder] = process.argv.slice(1);
  const httpd = { binary: folder + "/httpd", configFile: folder + "/httpd.conf" };
  const count = async (meanwhile) => {
    const run = async () => (meanwhile(), { kind: "exited", status: 0, stdout: "", stderr: "" });
    const asked = { variables: {}, options: [], isRefusalKept: false };
    return (await readRunConfig({ run }, httpd, asked)).config.facts.served.length;
  };
  const taken = [];
  const takeAll = () => { try { for (;;) taken.push(fs.openSync("/dev/null")); } catch {} };
  const during = await count(takeAll);
  for (const file of taken) fs.closeSync(file);
  console.log([during, await count(() => {})].join(" "));`;

suite("a server's configuration that was read without file descriptors", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-descriptors-"));
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  function play(program: string): readonly string[] {
    const node = [process.execPath, "--import=./scripts/typescript.mjs", "--input-type=module"];
    const words = ["-c", 'ulimit -n 256; exec "$@"', "sh", ...node, "--eval", program, folder];
    const { stdout, stderr } = spawnSync("bash", words, { encoding: "utf8" });
    return [stdout, stderr];
  }

  test("is read again when they are back", () => {
    writeFileSync(join(folder, "nginx.conf"), "http { server { listen 80; } }\n");
    writeFileSync(join(folder, "haproxy.cfg"), "frontend web\n  bind :80\n");
    assert.deepEqual(play(PROGRAM), ["0,0 1,1\n", ""]);
  });

  test("is read again for httpd too", () => {
    const files = ["httpd", "httpd.conf"].map((name) => join(folder, name));
    for (const file of files) writeFileSync(file, "Listen 80\n");
    // Files that have just changed are never cached.
    for (const path of [...files, folder]) utimesSync(path, 1, 1);
    assert.deepEqual(play(PROGRAM_OF_HTTPD), ["0 1\n", ""]);
  });
});
