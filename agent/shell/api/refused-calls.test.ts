import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { setup, suite, teardown, test } from "mocha";
import { loadApiDefinition } from "../../../proto/api-definition.ts";
import type { ClusterStatus } from "../../core/model/index.ts";
import { type ApiMessage, decodeStatus, PROTOCOL_METADATA } from "../../wire/index.ts";
import { type ApiServer, openApiServer } from "./api-server.ts";

suite("refused calls on the agent's socket", () => {
  let folder = "";
  let socketPath = "";
  let server: ApiServer | null = null;

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-calls-"));
    socketPath = join(folder, "agent.sock");
    const nothing = { status: 5, reason: "" };
    const opened = await openApiServer({
      socketPath,
      release: "9.9.9",
      agents: {
        list: async () => [],
        find: async () => "none",
        validate: async () => nothing,
        findObstacles: async () => [],
      },
      handle: async () => ({
        kind: "status",
        status: decodeStatus({ warnings: [], findings: [] }),
      }),
    });
    assert.ok(typeof opened !== "string", String(opened));
    server = opened;
  });

  teardown(async () => {
    await server?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  /** Sends bytes and waits until the agent has hung up; no bytes: hangs up itself. */
  function knock(bytes: string): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect(socketPath, () => (bytes === "" ? socket.end() : socket.write(bytes)));
      socket.on("error", () => {});
      socket.on("close", () => resolve());
    });
  }

  function getStatus(version = "1"): Promise<ClusterStatus | null> {
    const method = loadApiDefinition().service["GetStatus"];
    assert.ok(method !== undefined);
    const metadata = new Metadata();
    metadata.set(PROTOCOL_METADATA, version);
    const client = new Client(`unix:${socketPath}`, credentials.createInsecure());
    const decode = (bytes: Buffer): ApiMessage => ({ ...method.responseDeserialize(bytes) });
    return new Promise((resolve) => {
      const { path, requestSerialize } = method;
      client.makeUnaryRequest(path, requestSerialize, decode, {}, metadata, (_error, answer) => {
        client.close();
        resolve(answer === undefined ? null : decodeStatus(answer["status"]));
      });
    });
  }

  test("are counted, and told in one sentence", async () => {
    await knock("GET / HTTP/1.1\r\n\r\n");
    await knock("\u0016\u0003\u0001 hello");
    assert.equal(await getStatus("7"), null);
    const status = await getStatus();
    assert.deepEqual(status?.counters, { "calls.notGrpc": 2, "calls.wrongVersion": 1 });
    const [text, ...more] = status.warnings;
    assert.match(
      text ?? "",
      /\.sock were refused, the last one at \d\d:\d\d:\d\d: 2 not in .* lbctl, 1 from an lbctl /,
    );
    assert.deepEqual(more, []);
    assert.deepEqual(
      status.findings.map(({ code, affects }) => [code, affects]),
      [["refused-calls", "nothing"]],
    );
  });

  test("are none where somebody only looks whether an agent answers", async () => {
    await knock("");
    const status = await getStatus();
    assert.deepEqual([status?.counters, status?.warnings], [{}, []]);
  });
});
