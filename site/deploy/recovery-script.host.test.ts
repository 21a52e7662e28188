import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { execaSync } from "execa";
import { suite, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";

suite("the script in SECURITY.md", () => {
  test("it finds the configuration and the uploads that a rollback has taken away", async () => {
    const pair = new DeployingPair();
    try {
      pair.put("both", { "conf/a": "1", "www/index": "1" });
      await pair.deploy("ip1");
      pair.put("ip1", { "conf/a": "2", "www/uploads/contract": "signed" });
      await pair.deploy("ip1");
      const { inForce } = pair.store("ip1").readList("web");
      await pair.deploy("ip1", { revision: 0, contentPaths: [pair.site.at("www")] });
      pair.store("ip1").sweep();
      const page = readFileSync(new URL("../../SECURITY.md", import.meta.url), "utf8");
      const [, script = ""] = /<<'END'\n(.*?)\nEND\n/s.exec(page) ?? [];
      const input = script.replace("/var/lib/lb-cluster", pair.stateFolder("ip1"));
      const target = join(pair.stateFolder("ip1"), "recovered");
      execaSync("python3", ["-", "web", String(inForce), target], { input });
      const read = (name: string) => readFileSync(join(target, pair.site.at(name)), "utf8");
      assert.deepEqual([read("conf/a"), read("www/uploads/contract")], ["2", "signed"]);
    } finally {
      pair.remove();
    }
  });
});
