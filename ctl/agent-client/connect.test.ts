import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { constants, createServer } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { AgentEndedError } from "../ctl-error.ts";
import { readPaths } from "../paths.ts";
import { connectAgent } from "./connect.ts";
import { findAgent } from "./find-agent.ts";

test("a call that a stopping agent cancels is reported as the end of that agent", async () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-connect-"));
  const paths = readPaths({ LB_CLUSTER_RUN: folder });
  // Stands in for the agent, whose server does this to the calls that are open at its end.
  const server = createServer().on("stream", (stream) => stream.close(constants.NGHTTP2_CANCEL));
  try {
    await once(server.listen(paths.socket), "listening");
    const found = await findAgent(paths.socket);
    const agent = await connectAgent(paths, { by: "test", command: "", terminal: "" }, found);
    await assert.rejects(agent.apply([]), AgentEndedError).finally(() => agent.close());
  } finally {
    server.close();
    rmSync(folder, { recursive: true });
  }
});
