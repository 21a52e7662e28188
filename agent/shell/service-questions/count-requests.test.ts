import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { RequestCounts } from "./count-requests.ts";

/** A mock, which only writes down what it is told. */
const NFT = `#!/bin/sh
{ echo "nft $*"; [ "$1" != -f ] || cat; } >>"$0.told"
`;
const PLACES = { addresses: ["192.0.2.10"], peerAddresses: ["192.0.2.2"], ports: [80] };

suite("the table that counts requests", () => {
  const path = process.env["PATH"];
  let folder: string;
  const told = (): string => readFileSync(join(folder, "nft.told"), "utf8");
  const forget = (): void => writeFileSync(join(folder, "nft.told"), "");

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "counts-"));
    writeFileSync(join(folder, "nft"), NFT, { mode: 0o755 });
    forget();
    process.env["PATH"] = `${folder}:${path}`;
  });

  teardown(() => {
    process.env["PATH"] = path;
    rmSync(folder, { recursive: true });
  });

  test("only plain addresses of the peer reach nft", async () => {
    const peerAddresses = ["192.0.2.2", "not an address", "fe80::1%eth0", ""];
    await new RequestCounts(folder).read({
      ...PLACES,
      addresses: ["192.0.2.10", "2001:db8::10"],
      peerAddresses,
    });
    assert.match(told(), /saddr != \{ 192\.0\.2\.2 \}/);
    assert.doesNotMatch(told(), /not an|eth0/);
  });

  test("the next agent removes the table of a killed one, and else calls nothing", async () => {
    await new RequestCounts(folder).read(PLACES);
    forget();
    await new RequestCounts(folder).stop();
    assert.match(told(), /delete table inet lb_cluster_watch\n$/);
    forget();
    await new RequestCounts(folder).stop();
    assert.equal(told(), "");
  });
});
