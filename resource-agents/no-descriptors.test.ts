import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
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

suite("a server's configuration that was read without file descriptors", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-descriptors-"));
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  test("is read again when they are back", () => {
    writeFileSync(join(folder, "nginx.conf"), "http { server { listen 80; } }\n");
    writeFileSync(join(folder, "haproxy.cfg"), "frontend web\n  bind :80\n");
    const node = [process.execPath, "--import=./scripts/typescript.mjs", "--input-type=module"];
    const words = ["-c", 'ulimit -n 256; exec "$@"', "sh", ...node, "--eval", PROGRAM, folder];
    const { stdout, stderr } = spawnSync("bash", words, { encoding: "utf8" });
    assert.deepEqual([stdout, stderr], ["0,0 1,1\n", ""]);
  });
});
