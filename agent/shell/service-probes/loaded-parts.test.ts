import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { HEARTBEAT_DUMMY_AGENT } from "../../../resource-agents/dummy/index.ts";
import { UNUSED_HOST } from "../../../test/support/agent/example-agent.ts";
import { EXAMPLE_ORDER } from "../../../test/support/agent/example-order.ts";
import { queryContext } from "../executor/index.ts";
import { LoadedParts } from "./loaded-parts.ts";

/** A mock of a server whose one configuration file is this project's `package.json`. */
class Server {
  savedPort = 8080;
  load: { generation: string; atWallMs: number } | null = { generation: "1", atWallMs: Infinity };
  readonly #parts = new LoadedParts();

  async listPorts(): Promise<readonly number[]> {
    const groups = [{ name: "app", members: [{ host: "192.0.2.7", port: this.savedPort }] }];
    const about = { pid: 1, readAtOnce: [], readAtStart: [], startedAtWallMs: 0 };
    const files = [{ path: "package.json", kind: "config" }] as const;
    const needs = { files, closedPaths: [], plainBackends: [], problems: [], gapMs: 0 };
    const agent = {
      ...HEARTBEAT_DUMMY_AGENT,
      describeServed: async () => ({ listeners: [], groups }),
      describeLoaded: async () => this.load && { ...about, ...this.load },
      describeFiles: async () => Object({ readNeeds: async () => needs }),
    };
    const context = queryContext(EXAMPLE_ORDER, UNUSED_HOST, new AbortController().signal);
    const parts = await this.#parts.describe(agent, context);
    return parts?.groups.flatMap(({ members }) => members.map(({ port }) => port)) ?? [];
  }
}

suite("the backends that the watch probes", () => {
  test("change with a reload, and not with a saved file", async () => {
    const server = new Server();
    assert.deepEqual(await server.listPorts(), [8080]);
    server.savedPort = 8081;
    assert.deepEqual(await server.listPorts(), [8080]);
    server.load = { generation: "2", atWallMs: Infinity };
    assert.deepEqual(await server.listPorts(), [8081]);
  });

  test("are unknown if the files were edited before the first look", async () => {
    const server = Object.assign(new Server(), { load: { generation: "1", atWallMs: 0 } });
    assert.deepEqual(await server.listPorts(), []);
  });

  test("are those of the files while the server is stopped", async () => {
    const server = new Server();
    await server.listPorts();
    Object.assign(server, { savedPort: 8081, load: null });
    assert.deepEqual(await server.listPorts(), [8081]);
  });
});
