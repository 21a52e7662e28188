import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkPropertyReaders } from "./property-readers.ts";
import { sourceFile } from "./source.ts";

suite("readers of cluster properties", () => {
  for (const [code, count] of [
    ['cib.properties["drift-ignore"] ?? ""', 1],
    ['cib.properties["drift-ignor"]', 1],
    ["hello?.properties?.[NAME]", 1],
    ["propertiesOf(state, now)[name]", 1],
    ['const all = cib.properties; all["service-watch"]', 1],
    ['readBoolean(propertiesOf(state, at(now)), "auto-recovery", false)', 1],
    ["readDurationMs(\n  state.cib.properties,\n  NAME,\n  0,\n)", 1],
    ['readBoolean(cib?.properties ?? {}, "fencing-enabled", true)', 1],
    ['readText(change.values, "no-quorum-policy")', 1],
    ['const { "service-watch": mode } = cib.properties;', 1],
    ['readProperty(cib.properties, "drift-ignore")', 0],
    ['readBoolean(metaAt(cib, id, wallMs), "protect-edits", false)', 0],
    ['parameters["stonith-timeout"]', 0],
    ['properties["cluster-name"]', 0],
    ['({ ...cib.properties, "have-watchdog": "true" })', 0],
  ] as const) {
    test(`${JSON.stringify(code)} is ${count === 0 ? "allowed" : "refused"}`, () => {
      assert.equal(checkPropertyReaders([sourceFile("ctl/a.ts", code)]).length, count);
    });
  }
});
