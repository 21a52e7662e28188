import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { News } from "../../core/model/index.ts";
import { composeText } from "./compose-text.ts";

function compose(words: Pick<News, "text" | "title">) {
  const news = [{ atWallMs: 0, node: "ip1", code: "operationFinished", ...words }];
  return composeText({ cluster: "web", node: "ip1", news, joined: 0, to: "", options: {} });
}

suite("the title of an alert", () => {
  test("is that of its news, without the advice", () => {
    assert.equal(compose({ title: "/a fails", text: "/a fails; look" }).title, "web: /a fails");
  });

  test("fits one line, and the text has the rest", () => {
    const { title, text } = compose({ text: `start failed:\n${"no such file, ".repeat(20)}end` });
    assert.match(title, /^web: ip1: start failed: (no such file, )+no( such( file)?)?\.\.\.$/);
    assert.ok(title.length <= 100 && text.includes("file, end"));
  });
});
