import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import { join } from "node:path";
import { suite, test } from "mocha";
import { bundleLbctl } from "../../test/support/ctl/lbctl-bundle.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";

/** A server on this machine for as long as `use` runs; each answer has the next status. */
async function withServer(
  statuses: readonly number[],
  use: (url: string) => Promise<void>,
): Promise<void> {
  const left = [...statuses];
  const server = createServer((_request, reply) => {
    reply.statusCode = left.shift() ?? 200;
    reply.end("here");
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  try {
    await use(`http://127.0.0.1:${address.port}/`);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

suite("lbctl drill probe", () => {
  test("without a lost request it ends with 0", async () => {
    await withServer([], async (url) => {
      const { exitCode, out } = await runWithAgent(`drill probe ${url} --for 100ms`, {});
      assert.match(
        out,
        /^Requesting http:\S+ every 5ms\nIn 0\.\d+ s none of \d+ requests? was lost$/,
      );
      assert.equal(exitCode, 0);
    });
  });

  test("it ends with the reader of its pipe", async () => {
    await withServer([], async (url) => {
      const line = `"$0" "${bundleLbctl()}" drill probe ${url} | head -1`;
      const shell = spawn("sh", ["-c", line, process.execPath], {
        cwd: join(import.meta.dirname, "../../.."),
        stdio: "ignore",
        timeout: 60_000,
      });
      assert.deepEqual(await once(shell, "exit"), [0, null]);
    });
  });

  test("the interval is told with its unit", async () => {
    await withServer([], async (url) => {
      const { out } = await runWithAgent(`drill probe ${url} --interval 10 --for 10ms`, {});
      assert.match(out, /^Requesting http:\S+ every 10s\n/);
    });
  });

  test("an error of the server is an interruption, told when it begins and ends", async () => {
    await withServer([200, 503, 503], async (url) => {
      const line = `drill probe ${url} --interval 50ms --for 1500ms`;
      const { exitCode, out } = await runWithAgent(line, {});
      const [, down, up, end] = out.split("\n");
      assert.match(down ?? "", /^\d\d:\d\d:\d\d\.\d{3} {2}not served: status 503$/);
      assert.match(up ?? "", /served again after .* s, 2 requests lost$/);
      assert.match(end ?? "", /^In 1\.\d s 2 of \d+ requests were lost: 1 interruption of /);
      assert.equal(exitCode, 4);
    });
  });

  test("programs get the same as JSON, without the password in the address", async () => {
    await withServer([503], async (url) => {
      const asked = url.replace("//", "//me:topsecret@");
      const line = `drill probe ${asked} --for 50ms --output-format json`;
      const { out, err } = await runWithAgent(line, {});
      const { requests, lostRequests, interruptions } = JSON.parse(out);
      assert.ok(requests >= lostRequests && lostRequests >= 1);
      assert.deepEqual(interruptions[0].problem, "status 503");
      assert.ok(!`${out}${err}`.includes("topsecret"), `${out}${err}`);
    });
  });

  for (const [words, says] of [
    ["", "usage: lbctl drill probe URL"],
    ["192.0.2.10", "URL '192.0.2.10': expected a URL, such as http://192.0.2.10/"],
    ["ftp://a/", "URL 'ftp://a/': expected a URL"],
    ["http://a/ --interval 0ms", "--interval '0ms': expected a time from 1 ms to 60 s"],
    ["http://a/ --for soon", "--for 'soon': expected a time from 1 ms to"],
  ] as const) {
    test(`refused: drill probe ${words}`, async () => {
      const { exitCode, err } = await runWithAgent(`drill probe ${words}`.trim(), {});
      assert.equal(exitCode, 2);
      assert.ok(err.startsWith(`Error: ${says}`), err);
    });
  }
});
