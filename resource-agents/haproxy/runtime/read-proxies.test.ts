import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { compareServers, parseServerRows } from "./read-proxies.ts";

suite("the servers of a running haproxy", () => {
  const server = Object({ config: { files: [] }, configured: { servers: new Map() } });
  const matchesFiles = (backend: string): boolean => {
    const rows = parseServerRows(["1", "# be_id be_name srv_name", `4 ${backend} cur-1`]);
    return compareServers(server, rows ?? assert.fail()).matchesFiles;
  };

  test("the master's backend, which versions up to 2.4 list, is no runtime change", () => {
    assert.deepEqual(["MASTER", "<HTTPCLIENT>", "app"].map(matchesFiles), [true, true, false]);
  });
});
