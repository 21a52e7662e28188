import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { setup, suite, teardown, test } from "mocha";
import { loadApiDefinition } from "../../../proto/api-definition.ts";
import { type ApiMessage, decodeStatus, PROTOCOL_METADATA } from "../../wire/index.ts";
import { StatusWatch } from "./api-parts.ts";
import { type ApiServer, openApiServer } from "./api-server.ts";

suite("clients that watch the status", () => {
  let folder: string;
  let server: ApiServer;
  let client: Client;
  let watch: StatusWatch;
  let dc: string;
  let events: number;
  let looks: number;
  let isBusy: boolean;

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lb-watch-"));
    const socketPath = join(folder, "agent.sock");
    const nothing = { status: 5, reason: "" };
    watch = new StatusWatch(() => isBusy);
    isBusy = false;
    [dc, events, looks] = ["ip1", 3, 0];
    const opened = await openApiServer({
      socketPath,
      release: "9.9.9",
      agents: {
        list: async () => [],
        find: async () => "none",
        validate: async () => nothing,
        findObstacles: async () => [],
      },
      handle: async () => {
        looks += 1;
        return {
          kind: "status",
          status: decodeStatus({ warnings: [], findings: [], resources: [], dc }),
        };
      },
      countEvents: () => events,
      watch,
    });
    assert.ok(typeof opened !== "string", String(opened));
    server = opened;
    client = new Client(`unix:${socketPath}`, credentials.createInsecure());
  });

  teardown(async () => {
    client.close();
    await server.close();
    rmSync(folder, { recursive: true, force: true });
  });

  function open(request: ApiMessage = {}) {
    const method = loadApiDefinition().service["WatchStatus"];
    assert.ok(method !== undefined);
    const metadata = new Metadata();
    metadata.set(PROTOCOL_METADATA, "1");
    const decode = (bytes: Buffer): ApiMessage => ({ ...method.responseDeserialize(bytes) });
    const { path, requestSerialize } = method;
    const stream = client.makeServerStreamRequest(
      path,
      requestSerialize,
      decode,
      request,
      metadata,
    );
    const next = async (): Promise<readonly [string, unknown]> => {
      const [message] = await once(stream, "data");
      return [decodeStatus(message.status).dc, message.eventsKept];
    };
    return { stream, next };
  }

  test("get it at once, then after a change or an event, and not without one", async () => {
    const { stream, next } = open();
    assert.deepEqual(await next(), ["ip1", 3]);
    const second = next();
    watch.noteChange();
    while (looks < 2) await new Promise((resolve) => setImmediate(resolve));
    dc = "ip2";
    watch.noteChange();
    assert.deepEqual(await second, ["ip2", 3]);
    const third = next();
    events = 4;
    watch.noteChange();
    assert.deepEqual(await third, ["ip2", 4]);
    stream.on("error", () => {});
    stream.cancel();
    while (watch.isWatched) await new Promise((resolve) => setImmediate(resolve));
  });

  test("are told that a status is quiet only when the work is over, if they ask", async () => {
    isBusy = true;
    const { stream } = open({ awaitsQuiet: true });
    const isNextQuiet = async () => (await once(stream, "data"))[0].isQuiet;
    assert.equal(await isNextQuiet(), false);
    isBusy = false;
    watch.noteChange();
    assert.deepEqual([await isNextQuiet(), looks], [true, 2]);
    stream.on("error", () => {}).cancel();
  });

  test("are 16 at most", async () => {
    const opened = Array.from({ length: 16 }, () => open());
    for (const { stream } of opened) stream.on("error", () => {});
    await Promise.all(opened.map(({ next }) => next()));
    const [error] = await once(open().stream, "error");
    assert.match(error.message, /16 clients are already watching the status/);
    for (const { stream } of opened) stream.cancel();
  });
});
