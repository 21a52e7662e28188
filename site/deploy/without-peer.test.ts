import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { type Command, DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";

suite("a deployment while the other host is offline", () => {
  let pair: DeployingPair;
  const onBoth = (name: string) =>
    (["ip1", "ip2"] as const).map((host) =>
      pair.on(host, () => readFileSync(pair.site.at(name), "utf8")),
    );
  const deployAlone = async (host: Host, command: Command = {}) => {
    [pair.isPeerAway, pair.holder] = [true, host];
    const { stop } = await pair.deploy(host, { isAlone: true, ...command });
    pair.isPeerAway = false;
    return stop?.code;
  };

  setup(async () => {
    pair = new DeployingPair();
    pair.put("ip1", { "conf/a": "1", "conf/b": "1", "www/index": "1" });
    await pair.deploy("ip1");
    pair.put("ip1", { "conf/a": "2" });
  });
  teardown(() => pair.remove());

  test("it needs the option, the address, and a peer that is away", async () => {
    const refusal = async (host: Host, isAlone: boolean) => {
      const { stop } = await pair.deploy(host, { isAlone });
      return [stop?.code, stop?.detail];
    };
    assert.deepEqual(await refusal("ip1", true), ["notAlone", undefined]);
    pair.isPeerAway = true;
    assert.deepEqual(await refusal("ip1", false), ["peerAway", "alone"]);
    assert.deepEqual(await refusal("ip2", false), ["peerAway", undefined]);
    assert.deepEqual(await refusal("ip2", true), ["notServing", undefined]);
  });

  test("after the other host has caught up, one rollback undoes the change", async () => {
    assert.equal(await deployAlone("ip1"), undefined);
    assert.match(String((await pair.compare()).warnings), /^ip2 is behind ip1/);
    assert.equal((await pair.deploy("ip2")).stop?.code, "behind");
    const { stop, shown } = await pair.deploy("ip1");
    assert.deepEqual([stop, shown?.replaced, onBoth("conf/a")], [null, [], ["2", "2"]]);
    await pair.deploy("ip1", { revision: 0 });
    assert.deepEqual(onBoth("conf/a"), ["1", "1"]);
  });

  test("each rollback goes one step further", async () => {
    await deployAlone("ip1");
    pair.put("ip1", { "conf/a": "3" });
    await deployAlone("ip1");
    for (const expected of ["2", "1"]) {
      assert.equal(await deployAlone("ip1", { revision: 0 }), undefined);
      assert.deepEqual(onBoth("conf/a"), [expected, "1"]);
    }
    assert.equal((await pair.deploy("ip1")).isRevision, true);
    assert.equal((await pair.deploy("ip2")).isRevision, false);
  });

  test("an edit that the other host had before it failed is not lost", async () => {
    pair.put("ip2", { "conf/b": "by hand" });
    await deployAlone("ip1");
    const { stop } = await pair.deploy("ip1");
    assert.deepEqual([stop?.code, stop?.isBehind], ["otherEdit", true]);
    const revision = pair.store("ip1").readList("web").inForce;
    assert.equal((await pair.deploy("ip2", { revision })).stop?.code, "laterEdit");
    assert.equal((await pair.deploy("ip2", { revision, overwrites: true })).stop, null);
  });

  test("nor is an edit on a host that is behind after a restore", async () => {
    const { text } = pair.backUp("ip2");
    await pair.deploy("ip1");
    pair.restore("ip2", text);
    pair.put("ip2", { "conf/b": "by hand" });
    assert.equal((await pair.deploy("ip1")).stop?.code, "otherEdit");
    pair.put("ip2", { "conf/b": "1" });
    assert.deepEqual([(await pair.deploy("ip1")).stop, onBoth("conf/a")], [null, ["2", "2"]]);
  });

  test("if each host has deployed alone, neither revision is lost unasked", async () => {
    await deployAlone("ip1");
    pair.put("ip2", { "conf/b": "2" });
    await deployAlone("ip2");
    for (const host of ["ip1", "ip2"] as const)
      assert.equal((await pair.deploy(host)).stop?.code, "otherEdit");
    pair.put("ip1", { "conf/b": "2" });
    assert.equal((await pair.deploy("ip1")).stop, null);
    assert.deepEqual([...onBoth("conf/a"), ...onBoth("conf/b")], ["2", "2", "2", "2"]);
  });
});
