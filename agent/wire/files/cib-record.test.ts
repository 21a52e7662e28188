import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { FULL_CIB } from "../../../test/support/configuration/full-cib.ts";
import { NO_NOTES } from "../../core/model/index.ts";
import {
  CIB_KIND,
  openCib,
  openRecord,
  refuseNewerRecord,
  sealCib,
  sealRecord,
} from "./disk-records.ts";

suite("the configuration on disk", () => {
  const text = sealCib(FULL_CIB, NO_NOTES);

  test("is one record", () => {
    assert.deepEqual(openRecord(CIB_KIND, text), { kind: "good", content: FULL_CIB });
  });

  test("in parts is joined, and is damaged when only a part is", () => {
    const { alerts, ...rest } = FULL_CIB;
    const newer = { name: "newer", kind: "lb-cluster-newer-members", content: { alerts } };
    const parts = sealRecord(CIB_KIND, rest, newer);
    assert.deepEqual(openCib(parts), openCib(text));
    assert.equal(openCib(parts.replace("alert_smtp", "alert_smtq")).kind, "bad");
  });

  test("in a newer format is refused, which a damaged one is not", () => {
    const newer = text.replace('"formatVersion": 1', '"formatVersion": 2');
    assert.match(refuseNewerRecord("cib.json", newer) ?? "", /^cib\.json has format 2, [^\n]*$/);
    for (const other of [text, "", text.slice(0, 99)]) {
      assert.equal(refuseNewerRecord("cib.json", other), null);
    }
  });
});
