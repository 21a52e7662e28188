import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findPageDifference, isProxied } from "./site-differences.ts";

/** Answers as `STATUS/CERTIFICATE/BODY`, or an outcome without an answer. */
const answersOf = (line: string) =>
  line.split(" ").map((one) => {
    const [first = "", certificate, body] = one.split("/");
    if (!Number(first)) return { outcome: first };
    return {
      outcome: "ok",
      status: Number(first),
      ...(certificate && body && { certificate, body }),
    };
  });

suite("the same page on two sides", () => {
  for (const [name, first, second, expected] of [
    ["a welcome page", "200/c/a 200/c/a", "200/c/b 200/c/b", "body"],
    ["another certificate of a dynamic page", "200/c/a 200/c/b", "200/d/e 200/d/f", "certificate"],
    ["a closed port", "200/c/a", "refused", "status"],
    ["a dynamic page", "200/c/a 200/c/a", "200/c/b 200/c/d", undefined],
    ["one bad backend", "200/c/a 200/c/a", "502 200/c/a", undefined],
    ["a rate limit", "429", "200/c/a", undefined],
    ["a peer that sends no digests", "200/c/a", "200", undefined],
  ] as const) {
    test(`${name}: ${expected ?? "no difference"}`, () => {
      assert.equal(findPageDifference(answersOf(first), answersOf(second))?.what, expected);
    });
  }
});

test("a name that a port does not serve reaches that port's sites, which may be proxied", () => {
  const pages = [{ site: "news.test", path: "/", isPassed: true }];
  const served = Object({ listeners: [{ port: 8443, pages }] });
  const page = { host: "*", port: 8443, speaks: "https", site: "blog.test", path: "/" } as const;
  assert.equal(isProxied(served, page), true);
});
