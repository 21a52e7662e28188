import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { suite, test } from "mocha";
import { isTestOrStart } from "./server.ts";

const IDENTITY = { binary: "/bin/bash", configFile: "/etc/own.conf", isDefaultConfig: false };

suite("a process of nginx that holds the server's port", () => {
  for (const [argv0, isHarmless] of [
    ["nginx -t", true],
    ["nginx -qT", true],
    ["nginx -g daemon on;", true],
    ["nginx: master process nginx -c /etc/own.conf", true],
    ["nginx: master process nginx -c /etc/other.conf", false],
    ["nginx: worker process", false],
  ] as const) {
    test(`"${argv0}" is ${isHarmless ? "no" : "an"} obstacle`, async () => {
      // A shell stands in for nginx: it lives for as long as its input is open.
      const child = spawn(IDENTITY.binary, ["--norc", "-c", "echo up; read"], { argv0 });
      try {
        await once(child.stdout, "data");
        const pid = child.pid ?? 0;
        assert.equal(isTestOrStart(pid, IDENTITY), isHarmless);
        assert.equal(isTestOrStart(pid, { ...IDENTITY, binary: process.execPath }), false);
      } finally {
        child.kill("SIGKILL");
      }
    });
  }
});
