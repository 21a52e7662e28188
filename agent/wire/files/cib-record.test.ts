import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { FULL_CIB } from "../../../test/support/configuration/full-cib.ts";
import { NO_NOTES, splitNewer } from "../../core/model/index.ts";
import { CIB_KIND, openCib, openRecord, sealCib } from "./disk-records.ts";

suite("the configuration on disk", () => {
  const text = sealCib(FULL_CIB, NO_NOTES);

  test("is read whole, and by the first release as far as it knows it", () => {
    const rest = splitNewer(FULL_CIB).known;
    assert.deepEqual(openCib(text), { kind: "good", content: FULL_CIB });
    assert.deepEqual(openRecord(CIB_KIND, text), { kind: "good", content: rest });
    assert.deepEqual(openCib(sealCib(rest, NO_NOTES)), { kind: "good", content: rest });
  });

  test("is damaged when only what is beside it is", () => {
    assert.equal(openCib(text.replace("alert_smtp", "alert_smtq")).kind, "bad");
  });
});
