import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type FolderLook, FolderLooks } from "./inspect-host.ts";

const WELL: FolderLook = { trouble: "", space: null };

suite("looks at folders", () => {
  test("a disk that hangs is named, and asked again only when it has answered", async () => {
    const asked: string[] = [];
    let answer = (_look: FolderLook): void => {};
    const ask = (folder: string): Promise<FolderLook> => {
      asked.push(folder);
      if (folder !== "/far" || asked.length > 3) return Promise.resolve(WELL);
      return new Promise((resolve) => {
        answer = resolve;
      });
    };
    const looks = new FolderLooks(["/", "/far", "/log"], { ask, answerMaxMs: 1 });
    const hanging = { trouble: 'folder "/far": its disk does not answer', space: null };
    assert.deepEqual(await looks.look(), [WELL, hanging, WELL]);
    assert.deepEqual(await looks.look(), [WELL, hanging, WELL]);
    assert.deepEqual(asked, ["/", "/far"]);
    answer(WELL);
    // The round that hung goes on with the next folder, and the look after it is a new one.
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(await looks.look(), [WELL, WELL, WELL]);
    assert.deepEqual(asked, ["/", "/far", "/log", "/", "/far", "/log"]);
  });
});
