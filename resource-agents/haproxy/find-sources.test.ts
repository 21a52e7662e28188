import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkLocalPeer } from "./check-readiness.ts";
import { findSources } from "./find-sources.ts";

/** Sections separated by `|`, and lines by `;`. */
function sourcesOf(text: string) {
  const lines = text.split(" | ").flatMap((part) => {
    const all = part.split("; ").map((line) => line.split(" "));
    const section = { kind: all[0]?.[0] ?? "", name: all[0]?.[1] ?? "" };
    return all.map((words) => ({ words, section }));
  });
  return findSources(lines).map(
    ({ group, address, riseMs = 0 }) => `${group} ${address} ${riseMs}`,
  );
}

suite("the source addresses of HAProxy", () => {
  for (const [text, expected] of [
    ["backend app; server a b:80 check", []],
    ["backend app; source 0.0.0.0 interface eth1; server a b:80", []],
    ["backend app; source 10.0.0.9; server a b:80 check inter 5s", ["app 10.0.0.9 10000"]],
    ["backend app; source 10.0.0.9:1024-2000; server a b:80 track c/a", ["app 10.0.0.9 0"]],
    ["listen app; server a b:80 source [fd00::9]:0 check rise 1", ["app fd00::9 2000"]],
    ["backend app; source 0.0.0.0 usesrc clientip; server a b:80 check", ["app client 0"]],
    ["backend app; source 0.0.0.0 usesrc 10.0.0.9; server a b:80 check", ["app 10.0.0.9 0"]],
    [
      "defaults; source 10.0.0.9; default-server check downinter 200ms | " +
        "backend app; server a b:80 | defaults | backend two; server a b:80",
      ["app 10.0.0.9 400"],
    ],
  ] as const) {
    test(text, () => assert.deepEqual(sourcesOf(text), expected));
  }
});

test("an HAProxy that its peers section does not list gets a warning", () => {
  const peers = new Map([["both", ["a.example", "b.example"]]]);
  const count = (name: string | null, ...options: string[]) =>
    checkLocalPeer({ peers, global: () => name }, options).filter((one) => one.isCostOfMove).length;
  assert.deepEqual([count("a"), count("a.example"), count("a", "-L", "b.example")], [1, 0, 0]);
});
