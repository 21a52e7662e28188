import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ApiReply, ApiRequest } from "../core/model/index.ts";
import { openAttributeWriter } from "./open-requests.ts";

suite("attributes that resource agents set", () => {
  for (const [reply, expected] of [
    [{ kind: "done", notes: [] }, null],
    [{ kind: "failed", text: "try again" }, "try again"],
  ] as const satisfies readonly (readonly [ApiReply, string | null])[]) {
    test(`an answer "${reply.kind}" is told as ${expected}`, async () => {
      const asked: ApiRequest[] = [];
      const write = openAttributeWriter((request) => {
        asked.push(request);
        return Promise.resolve(reply);
      }, "ip1");
      assert.equal(await write({ load: "1" }), expected);
      const [request] = asked;
      assert.ok(request?.kind === "command");
      const values = { load: "1" };
      assert.deepEqual(request.command, { kind: "setTransientAttributes", node: "ip1", values });
    });
  }
});
