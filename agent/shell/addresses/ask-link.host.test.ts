import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

import { openLinkQueries } from "./ask-link.ts";

const ADDRESSES = Array.from({ length: 20 }, (_, index) => [
  `fd77::${index + 1}`,
  `10.77.0.${index + 1}`,
]).flat();

/** So that a mistake cuts off no loopback but that of the namespace. */
const NAMESPACE = `lbt-link-${process.pid}`;

suite("requests to the link, by the real ip", () => {
  const path = process.env["PATH"];
  const folder = mkdtempSync(join(tmpdir(), "lbt-link-"));
  const calls = join(folder, "calls");
  const real = execFileSync("/bin/sh", ["-c", "command -v ip"], { encoding: "utf8" }).trim();

  suiteSetup(() => {
    writeFileSync(calls, "");
    execFileSync("ip", ["netns", "add", NAMESPACE]);
    execFileSync("ip", ["-n", NAMESPACE, "link", "set", "lo", "up"]);
    const wrapper = join(folder, "ip");
    writeFileSync(
      wrapper,
      `#!/bin/sh\necho "$*" >>${calls}\nexec ${real} netns exec ${NAMESPACE} ${real} "$@"\n`,
    );
    chmodSync(wrapper, 0o755);
    process.env["PATH"] = `${folder}:${path}`;
  });

  suiteTeardown(() => {
    process.env["PATH"] = path;
    execFileSync("ip", ["netns", "del", NAMESPACE]);
    rmSync(folder, { recursive: true });
  });

  test("many addresses that nobody knows cost only the children started beforehand", async () => {
    const said: string[] = [];
    const noPeer = { peerMacs: () => [], isPeerHere: () => false };
    const link = openLinkQueries(({ event, fields }) => {
      said.push(`${event} ${JSON.stringify(fields)}`);
    }, noPeer);
    for (let round = 0; round < 2; round++) {
      const owners = await Promise.all(
        ADDRESSES.map((ip) => link.askAgain({ ip, nic: "lo" }, { waitMs: 6, requests: 2 })),
      );
      assert.deepEqual(new Set(owners), new Set([null]));
    }
    link.close();
    assert.deepEqual(said, []);
    const ping = ["netns", "exec", NAMESPACE, "ping", "-c", "1", "127.0.0.1"];
    assert.match(execFileSync(real, ping, { encoding: "utf8" }), /1 received/);
    const started = readFileSync(calls, "utf8").trim().split("\n").sort();
    assert.deepEqual(started, ["-json -force -batch -", "neigh help"]);
  });
});
