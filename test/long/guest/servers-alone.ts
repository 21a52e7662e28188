/**
 * Runs inside the guest, in the agent's domain: all that starts, readiness and deployments ask of
 * SELinux. It needs no cluster, whose timers keep a guest on a busy machine from doing any work.
 */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import type { DeployedServer } from "../../../agent/core/deployment/index.ts";
import {
  openServer,
  putFiles,
  RevisionStore,
  scanFiles,
  testStaged,
} from "../../../site/deploy/index.ts";
import { HOST, open, type Server, sh, startConfined } from "./confined-servers.ts";

const STATE = "/var/lib/lb-alone";
const PORTS = "/etc/apache2/ports.conf";
const UNLABELLED = /port 18088: SELinux/;

async function deploy({ agent, context, order }: Server): Promise<void> {
  const described: DeployedServer = {
    ...{ order, peerIs: "member", isSettled: true, isBusy: false, isCloned: true, handsOver: true },
    ...{ runsOn: [], addresses: [], holders: [], paths: [], ignored: [] },
  };
  const { readScope, test } = await openServer(described, HOST);
  const scope = await readScope();
  const store = new RevisionStore(`${STATE}/revisions`);
  const before = readFileSync(PORTS);
  const storeWith = (line: string): string => {
    appendFileSync(PORTS, line);
    const { files } = scanFiles(scope, []);
    for (const { kind, path, content } of files) if (kind === "file") store.addFile(path, content);
    writeFileSync(PORTS, before);
    return store.write(files);
  };
  const [from, good, bad] = [storeWith(""), storeWith("#\n"), storeWith("Listen 18088\n")];
  const put = (to: string) => {
    const [files, known] = [store.readFiles(to), store.readFiles(from)];
    putFiles(store, { scope, files, known, gone: [], keptFolder: `${STATE}/kept` });
  };
  // The staged test starts the program of this process again.
  const program = "/usr/lib/lb-cluster/lb-deploy.cjs";
  process.argv.splice(1, 1, program, "serve", STATE, "/etc/lb-cluster", HOST.runFolder);
  assert.equal(await testStaged(described, { from, to: good, gone: [] }), "");
  assert.match(String(await testStaged(described, { from, to: bad, gone: [] })), UNLABELLED);
  console.log("a port without a label fails the staged test");
  put(bad);
  assert.match(await test(), UNLABELLED);
  assert.match((await agent.reloadService?.(context))?.reason ?? "", UNLABELLED);
  console.log("it also fails readiness, and stops a reload");
  put(good);
  assert.match(sh(`ls -Z ${PORTS}`), /httpd_config_t/);
  assert.equal((await agent.reloadService?.(context))?.status, 0);
  assert.equal((await agent.monitor(context)).status, 0);
  writeFileSync(PORTS, before);
  console.log("a deployed file has its label, and httpd loads it");
}

async function main(): Promise<void> {
  assert.equal(sh("getenforce").trim(), "Enforcing");
  const httpd = open("httpd", { configfile: "/etc/apache2/apache2.conf" });
  const nginx = open("nginx", { configfile: "/etc/nginx/lab.conf" });
  const haproxy = open("haproxy", { conffile: "/etc/haproxy/lab.cfg" });
  await startConfined(nginx, "httpd_t");
  await startConfined(haproxy, "haproxy_t");
  await startConfined(httpd, "httpd_t");
  await deploy(httpd);
  for (const { agent, context } of [httpd, nginx, haproxy]) await agent.stop(context);
}

void main();
