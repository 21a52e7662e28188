import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { nameWays } from "./look-ahead.ts";

test("a path that deploy_include would split gets an rsync line instead", () => {
  const stops = ["/absent/plain", "/absent/a /private"].map(
    (subject) => ({ code: "lacksFile", node: "ip2", subject }) as const,
  );
  const [plain, split] = nameWays({ included: ["/absent/old"] }, stops);
  assert.deepEqual([plain?.detail, split?.detail], ["/absent/old /absent/plain", undefined]);
  assert.match(split?.copy ?? "", /^rsync .* '\/absent\/a \/private' ip2:\/$/);
});

suite("the test of the files in place, after that of the plan", () => {
  let pair: DeployingPair;
  const deploy = async (files: Record<string, string>, isAgreed = true) => {
    pair.put("ip1", files);
    pair.testedInPlace.length = 0;
    assert.equal((await pair.deploy("ip1", { isAgreed })).status, 0);
    return pair.testedInPlace;
  };

  setup(async () => {
    pair = new DeployingPair();
    await deploy({ "conf/main.conf": "1", "www/index": "1" });
    pair.pid = 7;
  });
  teardown(() => pair.remove());

  test("is left to the reload, which tests them again", async () => {
    assert.deepEqual(await deploy({ "conf/main.conf": "2" }), []);
  });

  test("runs if the plan has waited for a person", async () => {
    assert.deepEqual(await deploy({ "conf/main.conf": "2" }, false), ["ip2", "ip1"]);
  });

  test("runs where no server will reload", async () => {
    pair.pid = 0;
    assert.deepEqual(await deploy({ "conf/main.conf": "2" }), ["ip1", "ip2"]);
  });

  test("runs on a host that gets pages too, or could not stage the files", async () => {
    assert.deepEqual(await deploy({ "conf/main.conf": "2", "www/index": "2" }), ["ip2"]);
    pair.stagedOn.ip2 = null;
    assert.deepEqual(await deploy({ "conf/main.conf": "3" }), ["ip2"]);
  });
});
