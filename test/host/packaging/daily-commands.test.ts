import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Server, ServerCredentials, type sendUnaryData } from "@grpc/grpc-js";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { emptyCib, RELEASE } from "../../../agent/core/model/index.ts";
import { type ApiMessage, encodeCib, encodeStatus } from "../../../agent/wire/index.ts";
import { loadApiDefinition } from "../../../proto/api-definition.ts";
import { exampleStatus } from "../../support/ctl/example-status.ts";

/** Each command line with the module of its family, and a piece of what it prints. */
const COMMANDS = [
  ["status", "status-commands", "Serving on p1"],
  ["status --brief --output-format json", "status-commands", '"verdict"'],
  ["is-active", "is-active-command", "active: "],
  ["mon -1 -r", "mon-commands", "Cluster Summary"],
  ["mon -s --critical", "mon-commands", "CLUSTER "],
  ["metrics", "mon-commands", "# HELP"],
] as const;
const UNNEEDED_OF_NODE = /^NativeModule (child_process|dns|https|readline|worker_threads|zlib)$/;
const LIST_LOADED = 'process.on("exit", () => console.error(process.moduleLoadList.join("\\n")));';

suite("what the daily commands of the built lbctl load", function () {
  this.timeout(600_000);
  const server = new Server();
  let folder = "";

  suiteSetup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-daily-"));
    writeFileSync(join(folder, "list.cjs"), LIST_LOADED);
    const answer = (message: ApiMessage) => (_call: unknown, end: sendUnaryData<ApiMessage>) =>
      end(null, message);
    server.addService(loadApiDefinition().service, {
      getStatus: answer({ status: encodeStatus(exampleStatus({ release: RELEASE })) }),
      getCib: answer({ cib: encodeCib(emptyCib(["p1", "p2"])) }),
    });
    const error = await new Promise((resolve) =>
      server.bindAsync(`unix:${folder}/agent.sock`, ServerCredentials.createInsecure(), resolve),
    );
    assert.equal(error, null);
  });

  suiteTeardown(() => {
    server.forceShutdown();
    rmSync(folder, { recursive: true });
  });

  const run = (line: string) =>
    new Promise<{ stdout: string; stderr: string }>((resolve) => {
      const words = ["--require", join(folder, "list.cjs"), "dist/lbctl.cjs", ...line.split(" ")];
      const env = { LB_CLUSTER_RUN: folder };
      execFile(process.execPath, words, { env }, (_, stdout, stderr) =>
        resolve({ stdout, stderr }),
      );
    });

  for (const [line, family, printed] of COMMANDS) {
    test(`${line}: two parts, one family of commands, and little of Node.js`, async () => {
      const cache = join(folder, "code");
      rmSync(cache, { recursive: true, force: true });
      const { stdout, stderr } = await run(line);
      assert.ok(stdout.includes(printed), `${stdout}${stderr}`);
      const ofNode = stderr.split("\n");
      assert.ok(ofNode.includes("NativeModule http2"));
      assert.deepEqual(
        ofNode.filter((name) => UNNEEDED_OF_NODE.test(name)),
        [],
      );
      // The cache has a file for each part, which names the modules that were run.
      const files = readdirSync(cache).sort();
      assert.deepEqual(
        files.map((name) => name.replace(/-\w+\.cjs.*/, "")),
        ["lbctl-daily", "lbctl-start"],
        "a module that the command needs belongs in PARTS of scripts/build-in-parts.ts",
      );
      const [names = ""] = readFileSync(join(cache, files[0] ?? ""), "latin1")
        .slice(32)
        .split("\n");
      assert.deepEqual(names.match(/[\w-]+-commands?(?=\.ts)/g), [family]);
    });
  }
});
