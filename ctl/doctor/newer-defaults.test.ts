import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { emptyCib, type NameValues, propertiesOfNewCluster } from "../../agent/core/model/index.ts";
import { parseDeviceWords } from "../commands/cluster/device-commands.ts";
import { listNewerDefaults } from "./newer-defaults.ts";

const ETCD = parseDeviceWords(["model", "etcd", "host=https://192.0.2.30"]);

function offeredTo(properties: NameValues, witness?: typeof ETCD): readonly string[] {
  const cib = { ...emptyCib(["a", "b"]), properties };
  return listNewerDefaults(cib, witness).map(({ setting }) => setting);
}

suite("the defaults that an older pair lacks", () => {
  test("each default of new clusters is offered to some pair", () => {
    const offered = ["true", "false"].flatMap((is) => offeredTo({ "stonith-enabled": is }, ETCD));
    const all = Object.entries(propertiesOfNewCluster());
    assert.deepEqual(new Set(offered), new Set(all.map((pair) => pair.join("="))));
  });

  test("a new cluster lacks none", () => {
    assert.deepEqual(offeredTo(propertiesOfNewCluster(), ETCD), []);
  });

  test("a value that the operator chose, and a setting without effect, are left out", () => {
    const offered = offeredTo({ "service-watch": "warn" }).join(" ");
    assert.match(offered, /auto-recovery=true/);
    assert.doesNotMatch(offered, /service-watch|witness/);
  });
});
