import assert from "node:assert/strict";
import { createServer } from "node:http";
import { test } from "mocha";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { type DrillAgent, type DrillPlan, runDrill } from "./run-drill.ts";

const PLAN: DrillPlan = {
  scenario: "switchover",
  node: "ip1",
  from: "ip2",
  promisedMs: 1000,
  movesService: true,
};

test("nothing is struck while the page does not answer", async () => {
  const server = createServer(() => {}); // Takes each request and leaves it.
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const refuse = (): never => assert.fail("the agent was asked");
  const agent: DrillAgent = { drill: refuse, getStatus: refuse, listEvents: refuse };
  try {
    const url = new URL(`http://127.0.0.1:${address.port}/`);
    const stop = new AbortController().signal;
    await assert.rejects(runDrill(agent, { plan: PLAN, url, by: "root", tell: () => {}, stop }), {
      message: `${url.href} is not served: no answer within 1000 ms`,
    });
  } finally {
    server.closeAllConnections();
    server.close();
  }
});

test("a request that still hangs when the cluster is calm again counts", async function () {
  this.timeout(120_000);
  let hang: (() => void) | null = null;
  const server = createServer((_request, response) => {
    if (hang === null) response.end();
    hang?.();
    hang = null;
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const plan = { ...PLAN, movesService: false };
  let looks = 0;
  const agent: DrillAgent = {
    drill: async () => "over",
    listEvents: async () => ({ events: [], hasMore: false }),
    getStatus: async () => {
      looks += 1;
      if (looks === 5) {
        await new Promise<void>((resolve) => {
          hang = resolve;
        });
      }
      return { ...EXAMPLE_STATUS, pending: looks < 5 ? ["a move"] : [] };
    },
  };
  try {
    const url = new URL(`http://127.0.0.1:${address.port}/`);
    const stop = new AbortController().signal;
    const { outageMs } = await runDrill(agent, { plan, url, by: "root", tell: () => {}, stop });
    assert.ok(outageMs !== null && outageMs > 0, `outage of ${outageMs} ms`);
  } finally {
    server.closeAllConnections();
    server.close();
  }
});

test("a way back that begins early is no part of the outage", async function () {
  this.timeout(120_000);
  let refused: (() => void) | null = null;
  const server = createServer((_request, response) => {
    response.statusCode = refused === null ? 200 : 503;
    response.end();
    refused?.();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const agent: DrillAgent = {
    drill: async (_node, { kind }) => {
      for (let count = 0; kind === "end" && count < 10; count++) {
        await new Promise<void>((resolve) => {
          refused = resolve;
        });
      }
      return "over";
    },
    listEvents: async () => ({ events: [], hasMore: false }),
    getStatus: async () => ({ ...EXAMPLE_STATUS, pending: [] }),
  };
  try {
    const url = new URL(`http://127.0.0.1:${address.port}/`);
    const run = { url, by: "root", tell: () => {}, stop: new AbortController().signal };
    const report = await runDrill(agent, { ...run, plan: { ...PLAN, movesService: false } });
    assert.ok(report.lostRequests > 0);
    assert.notEqual(report.outageMs, null);
  } finally {
    server.closeAllConnections();
    server.close();
  }
});
