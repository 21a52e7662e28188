import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { Gateway } from "./ask-gateway.ts";

const ROUTES = "eth0 00000000 010200C0 0003 0 0 100 00000000";
const TABLES = { readRoutes: () => ROUTES, readArpTable: () => [] };
/** A mock, which sends nothing: only its first request is answered, as a broadcast would be. */
const ARPING = `#!/bin/sh
printf 'ARPING 192.0.2.1 from 192.0.2.20 eth0\\nUnicast reply from 192.0.2.1 [02:00:00:00:00:0A]\\n'
printf x >>"$0.starts"
exec sleep 60
`;

suite("the child that asks the gateway", () => {
  const path = process.env["PATH"];
  let folder: string;
  let gateway: Gateway;
  const starts = (): number => readFileSync(join(folder, "arping.starts"), "utf8").length;
  const ask = () => gateway.ask(false, () => false);

  async function repeatUntilStarts(count: number, act: () => unknown): Promise<void> {
    for (let round = 0; round < 400 && starts() < count; round++) {
      await act();
      await sleep(50);
    }
    assert.ok(starts() >= count);
  }

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "gateway-"));
    writeFileSync(join(folder, "arping"), ARPING, { mode: 0o755 });
    writeFileSync(join(folder, "arping.starts"), "");
    process.env["PATH"] = `${folder}:${path}`;
    gateway = new Gateway(4, folder, TABLES);
    await ask();
    await repeatUntilStarts(1, () => {});
  });

  teardown(() => {
    gateway.close();
    process.env["PATH"] = path;
    rmSync(folder, { recursive: true });
  });

  test("it finds a gateway whose hardware address has changed", async () => {
    await repeatUntilStarts(2, ask);
    assert.deepEqual(await ask(), { outcome: "ok" });
  });

  test("a gateway that never answers is silent, although arping writes nothing", async () => {
    gateway.close();
    writeFileSync(join(folder, "arping"), "#!/bin/sh\nexec sleep 60\n");
    gateway = new Gateway(4, folder, TABLES);
    let reply = await ask();
    for (let round = 0; round < 400 && reply === null; round++) reply = await sleep(50).then(ask);
    assert.match(reply?.outcome ?? "", /^(slow|noAnswer)$/);
  });

  for (const [name, mac, isPermanent, outcome] of [
    ["a wrong entry for it that was set by hand is a fault", "02:00:00:00:00:99", true, "noAnswer"],
    ["a right one is none, although it ignores pings", "02:00:00:00:00:0a", true, "ok"],
    ["nor is another router that shares its address", "02:00:00:00:00:99", false, "ok"],
  ] as const) {
    test(name, async () => {
      gateway.close();
      writeFileSync(join(folder, "ping"), "#!/bin/sh\necho 0 received\n", { mode: 0o755 });
      const entry = { ip: "192.0.2.1", nic: "eth0", isComplete: true, isPermanent, mac };
      gateway = new Gateway(4, folder, { ...TABLES, readArpTable: () => [entry] });
      await repeatUntilStarts(2, () => gateway.ask(true, () => false));
      assert.equal((await gateway.ask(true, () => false))?.outcome, outcome);
    });
  }

  test("it stops asking in the name of an address that has left the host", async () => {
    await repeatUntilStarts(2, () => gateway.disown(["192.0.2.20"]));
  });
});
