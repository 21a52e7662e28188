import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { UNUSED_HOST } from "../../test/support/agent/example-agent.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { askWorker } from "./ask-haproxy.ts";
import { describeHaproxy } from "./server.ts";
import { readHaproxySettings } from "./settings.ts";

const { runCommand, ...host } = UNUSED_HOST;
const CONTEXT: ResourceAgentContext = {
  ...host,
  run: runCommand,
  wait: runCommand,
  resource: "web",
  parameters: {},
  isProbe: false,
  checkLevel: 0,
  timeoutMs: 60_000,
  isSupervised: false,
  signal: new AbortController().signal,
};

suite("a request to haproxy", () => {
  let folder: string;
  let server: Server | null = null;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-ask-haproxy-"));
  });
  teardown(() => {
    server?.close();
    rmSync(folder, { recursive: true });
  });

  /** A socket that nobody listens on any more: who was killed removes nothing. */
  async function leaveSocket(path: string): Promise<void> {
    const script = `require("net").createServer().listen("${path}", () => console.log("up"))`;
    const child = spawn(process.execPath, ["-e", script]);
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    await once(child, "exit");
  }

  test("is asked again while the master restarts and refuses it", async () => {
    const path = join(folder, "socket");
    await leaveSocket(path);
    let refused = 0;
    const wait = async (ms: number): Promise<void> => {
      refused += 1;
      if (refused === 3) {
        rmSync(path);
        server = createServer({ allowHalfOpen: true }, (socket) => socket.end("Name: HAProxy\n"));
        await once(server.listen(path), "listening");
      }
      await sleep(ms);
    };
    const context: ResourceAgentContext = { ...CONTEXT, parameters: { stats_socket: path }, wait };
    const read = readHaproxySettings(context);
    assert.ok(read.kind === "settings");
    const asked = await describeHaproxy(context, read.settings);
    assert.deepEqual(await askWorker(asked, "show info"), {
      kind: "answered",
      text: "Name: HAProxy\n",
    });
  });
});
