import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { PublicTexts } from "./public-texts.ts";

const PROGRAM =
  'f("timedOut", "page", password, timeout, server, `${a} has no answer after ${b} ms`)';

suite("texts that a report may have", () => {
  const rows = [
    ["timedOut", "timedOut"],
    ["web", "web"],
    ["2026-12-23T10:00:00.000Z", "2026-12-23T10:00:00.000Z"],
    ["fd33::20/64", "fd33::20/64"],
    ["web has no answer after 20 ms", "web has no answer after 20 ms"],
    ["shop has no answer after 20 ms", "?"],
    ["web has no answer after 20 ms: bad line, web", "web has no answer after 20 ms: ?"],
    ["/etc/web.conf:3: unknown word", "/etc/web.conf:3: ?"],
    ["/etc/other.conf", "?"],
    // Known words and numbers do not make a known text.
    ["timeout server 60s", "?"],
    ["password: 1234", "?"],
    ["password 1234", "?"],
    ["/1234/5678", "?"],
    ["/web", "?"],
    ["page web http://shop/s/a b 80", "page web ? 80"],
    ["page  /s/a 80 timedOut", "page  ? 80 timedOut"],
    ["[]", "[]"],
    ["page shop http://shop/ 80", "?"],
  ] as const;
  for (const [text, shown] of rows) {
    test(`${text} becomes ${shown}`, () => {
      const texts = new PublicTexts(PROGRAM, (path) => path === "/etc/web.conf");
      texts.learn({ reason: "shop", inner: [{ cib: { resources: [{ id: "web" }] } }] });
      assert.equal(texts.filter(() => "?")(text), shown);
    });
  }
});
