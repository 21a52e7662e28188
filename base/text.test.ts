import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { canonicalJson, isSameContent } from "./text.ts";

suite("canonical JSON", () => {
  test("keeps the form that stored digests rest on", () => {
    const odd = JSON.parse('{"b":1,"10":2,"9":3,"__proto__":4,"B":5}');
    assert.equal(
      canonicalJson({ z: [odd, undefined], gone: undefined, a: new Date(0) }),
      '{"a":"1970-01-01T00:00:00.000Z","z":[{"9":3,"10":2,"B":5,"__proto__":4,"b":1},null]}',
    );
  });

  test("the order of members is no difference, and that of a list is", () => {
    assert.equal(isSameContent({ a: 1, b: [1, 2] }, { b: [1, 2], a: 1, c: undefined }), true);
    assert.equal(isSameContent({ a: 1, b: [1, 2] }, { a: 1, b: [2, 1] }), false);
  });
});
