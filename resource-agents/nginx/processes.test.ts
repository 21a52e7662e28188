import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { suite, test } from "mocha";
import { isConfigTest } from "./server.ts";

suite("processes of nginx", () => {
  for (const [words, isTest] of [
    [["-t"], true],
    [["-qT"], true],
    [["-g", "daemon on;"], false],
  ] as const) {
    test(`started with ${words.join(" ")}: ${isTest ? "a test" : "no test"}`, async () => {
      // Node.js stands in for nginx: it lives for as long as its input is open.
      const script = "process.stdin.resume(); console.log('up')";
      const child = spawn(process.execPath, ["-e", script, "nginx", ...words]);
      try {
        await once(child.stdout, "data");
        assert.equal(isConfigTest(child.pid ?? 0, process.execPath), isTest);
        assert.equal(isConfigTest(child.pid ?? 0, "/bin/sh"), false, "another program");
      } finally {
        child.kill("SIGKILL");
      }
    });
  }
});
