import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { suite, test } from "mocha";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import { loadApiDefinition } from "../../../proto/api-definition.ts";
import {
  type ApiReply,
  type ApiRequest,
  type Change,
  type ClonedResource,
  emptyCib,
  renderProblem,
} from "../../core/model/index.ts";
import { type ApiMessage, encodeChange, PROTOCOL_METADATA } from "../../wire/index.ts";
import { openResourceAgentCatalogue } from "./agent-catalogue.ts";
import { openApiServer } from "./api-server.ts";
import { checkWithResourceAgents } from "./check-with-agents.ts";

const ADDRESSES: AddressTable = {
  list: async () => [{ ip: "192.0.2.1", prefixLength: 24, nic: "eth0", remainingMs: null }],
  nics: async () => [{ name: "eth0", isUp: true }],
  hold: () => assert.fail("nothing is started by the check"),
  release: () => assert.fail("nothing is stopped by the check"),
  whoHas: async () => null,
  announce: () => {},
};
const AGENTS = openResourceAgentCatalogue({ addresses: ADDRESSES, runFolder: "/nonexistent" });

const cloned = (type: string, count: number, parameters = {}): ClonedResource => ({
  resource: "vip",
  agent: { standard: "ocf", provider: "heartbeat", type },
  parameters,
  meta: { CRM_meta_clone: "0", CRM_meta_clone_max: String(count) },
});
const ADDRESS = { ip: "192.0.2.10", nic: "eth0" };
const CLONE_IT: Change = { kind: "cloneResource", id: "vip", clone: { id: null, meta: {} } };

/** A core in which a change leads to this clone; `made` notes what it was to do. */
function coreWith(clone: ClonedResource, made: string[]) {
  return async (request: ApiRequest): Promise<ApiReply> => {
    const cib = emptyCib(["ip1", "ip2"]);
    if (request.kind === "getCib") return { kind: "cib", cib };
    assert.ok(request.kind === "apply");
    if (!request.isDryRun) made.push(...request.changes.map(({ kind }) => kind));
    const input = { cib, nodes: [], histories: [], isQuorate: true, now: 0 };
    const forecast = { anyway: [], absence: null, clones: [clone] };
    const reply = { cibVersion: "", notes: [], savedOn: [], decisions: [], input, forecast };
    return { kind: "applied", ...reply };
  };
}

suite("a clone before it is made", () => {
  const refusal =
    'resource "vip": clone of 2 instances: one address cannot be shared, expected no clone ' +
    "(--force accepts it anyway)";
  const rows: readonly (readonly [string, ClonedResource, readonly string[]])[] = [
    ["an address", cloned("IPaddr2", 2, ADDRESS), [refusal]],
    ["an address that runs once all the same", cloned("IPaddr2", 1, ADDRESS), []],
    ["what can run twice", cloned("Dummy", 2), []],
    ["an address that is wrong without a clone too", cloned("IPaddr2", 2), []],
  ];
  for (const [name, clone, expected] of rows) {
    test(`${name}: ${expected.length === 0 ? "taken" : "refused"}`, async () => {
      const made: string[] = [];
      const handle = coreWith(clone, made);
      const problems = await checkWithResourceAgents([CLONE_IT], { agents: AGENTS, handle });
      assert.deepEqual(problems.map(renderProblem), expected);
      assert.deepEqual(made, [], "nothing is changed by the check");
    });
  }

  test("the server refuses it before anything changes, unless it is forced", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-clones-"));
    const socketPath = join(folder, "agent.sock");
    const made: string[] = [];
    const handle = coreWith(cloned("IPaddr2", 2, ADDRESS), made);
    const server = await openApiServer({ socketPath, release: "1", agents: AGENTS, handle });
    assert.ok(typeof server !== "string", String(server));
    const client = new Client(`unix:${socketPath}`, credentials.createInsecure());
    try {
      assert.match(await apply(client, { isForced: false }), /^resource "vip": clone of 2 /);
      assert.deepEqual(made, []);
      assert.equal(await apply(client, { isForced: true }), "");
      assert.deepEqual(made, ["cloneResource"]);
    } finally {
      client.close();
      await server.close();
      rmSync(folder, { recursive: true, force: true });
    }
  });
});

/** Asks a server to clone the address; its refusal, or "". */
function apply(client: Client, how: ApiMessage): Promise<string> {
  const method = loadApiDefinition().service["Apply"];
  assert.ok(method !== undefined);
  const metadata = new Metadata();
  metadata.add(PROTOCOL_METADATA, "1");
  const message = { changes: [encodeChange(CLONE_IT)], by: "me", ...how };
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      message,
      metadata,
      (error) => resolve(error?.details ?? ""),
    );
  });
}
