/** Calls and fields of the API keep the names, numbers and types of the last release. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "mocha";
import { listTypes } from "../../../proto/compile-messages.ts";
import { listCalls, readProtoFiles } from "../../../proto/reflected-messages.ts";
import { LAST_COMMIT, withSources } from "../../support/last-release.ts";

/** One line for each call and each field. */
function describeApi(folder: string): readonly string[] {
  const root = readProtoFiles(folder);
  const fields = listTypes(root).flatMap(({ fieldsArray }) => fieldsArray);
  return [
    ...listCalls(root).map((call) => JSON.stringify(call)),
    ...fields.map((field) => {
      const form = field.map ? "map of " : field.repeated ? "list of " : "";
      const type = field.resolvedType?.fullName ?? field.type;
      return `${field.fullName} = ${field.id}: ${form}${type}`;
    }),
  ];
}

test("the API has every call and field of the last release", () => {
  const released = withSources(LAST_COMMIT, ["proto"], (top) => describeApi(join(top, "proto")));
  const present = new Set(describeApi("proto"));
  assert.notDeepEqual(released, []);
  assert.deepEqual(
    released.filter((line) => !present.has(line)),
    [],
  );
});
