import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { loadApiDefinition } from "../../../proto/api-definition.ts";
import { type Change, DOCTOR_FILE, reportPartName } from "../../core/model/index.ts";
import { encodeChange } from "../../wire/index.ts";
import { ACCESS_BY_CALL, isReading } from "./api-handlers.ts";

const DISABLE: Change = {
  kind: "setResourceMeta",
  ids: ["web"],
  values: { "target-role": "Stopped" },
};
const RUN_AS_ROOT: Change = {
  kind: "updateResource",
  id: "web",
  parameters: { httpd: "/tmp/mine" },
  meta: {},
  operations: [],
};

suite("calls for readers", () => {
  test("each call of the API says whether it reads or changes", () => {
    const calls = Object.keys(loadApiDefinition().service);
    assert.deepEqual(Object.keys(ACCESS_BY_CALL).toSorted(), calls.toSorted());
  });

  test("a call that says nothing is a change", () => {
    assert.ok(!isReading("EraseDisk", {}));
    assert.ok(!isReading("toString", {}));
  });

  const changes = (...list: readonly Change[]) => list.map(encodeChange);
  const rows = [
    ["the question how things stand", "Apply", { isDryRun: true, changes: [] }, true],
    ["a plan", "Apply", { isDryRun: true, changes: changes(DISABLE) }, true],
    ["the change itself", "Apply", { changes: changes(DISABLE) }, false],
    ["no change at all", "Apply", { changes: [] }, false],
    [
      "a plan for which an agent runs a program",
      "Apply",
      { isDryRun: true, isForced: true, changes: changes(DISABLE, RUN_AS_ROOT) },
      false,
    ],
    ["a plan of an unknown change", "Apply", { isDryRun: true, changes: [{}] }, false],
    ["a configuration file", "ReadFiles", { names: ["/etc/httpd/httpd.conf", DOCTOR_FILE] }, true],
    ["the list of backends", "Query", { queryJson: '{"kind":"backends","depth":"read"}' }, true],
    [
      "the entries of a map",
      "Query",
      { queryJson: '{"kind":"runtimeEntries","resource":"web","item":"/a.map"}' },
      false,
    ],
    ["those entries as a file", "ReadFiles", { names: ["lb-cluster runtime web /a.map"] }, false],
    [
      "a part of a report",
      "ReadFiles",
      { names: [reportPartName({ number: 0, sinceMs: 0, untilMs: 0 })] },
      false,
    ],
  ] as const;
  for (const [what, call, request, expected] of rows) {
    test(`${what} is ${expected ? "for readers" : "none of theirs"}`, () => {
      const method = loadApiDefinition().service[call];
      const received = method?.requestDeserialize(method.requestSerialize(request));
      assert.equal(isReading(call, { ...received }), expected);
    });
  }
});
