import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { testTimeoutMs, testUnlessJustPassed, testUnlessPassed } from "./passed-tests.ts";
import { withRole } from "./site-path.ts";

suite("the configuration test of a large site", () => {
  test("gets the time of its action, up to a minute", () => {
    const times = [5000, 40_000, 60_000, 600_000].map((timeoutMs) => testTimeoutMs({ timeoutMs }));
    assert.deepEqual(times, [5000, 38_000, 58_000, 60_000]);
  });

  test("is spared in a reload only after a validation of the same files", async () => {
    const site = new SiteFolder();
    const paths = withRole(
      "config",
      Array.from({ length: 200 }, (_, at) => site.at(`${at}`)),
    );
    const check = (isRepeat: boolean, result: string | null) =>
      testUnlessJustPassed(
        { resource: "web", parameters: {}, isRepeat },
        paths,
        async () => result,
      );
    try {
      assert.equal(await check(true, "refused"), "refused");
      await check(false, null);
      assert.equal(await check(true, "refused"), null);
      site.put({ 199: "typo" });
      assert.equal(await check(true, "refused"), "refused");
    } finally {
      site.remove();
    }
  });

  test("is repeated on request, after a change and after a failure only", async () => {
    const site = new SiteFolder();
    const paths = withRole(
      "config",
      Array.from({ length: 200 }, (_, at) => site.at(`${at}`)),
    );
    const check = (isRoutine: boolean, result: string | null) =>
      testUnlessPassed({ resource: "web", parameters: {}, isRoutine }, paths, async () => result);
    try {
      await check(true, null);
      assert.equal(await check(true, "refused"), null);
      assert.equal(await check(false, "refused"), "refused");
      assert.equal(await check(true, "refused"), "refused");
      await check(true, null);
      site.put({ 199: "typo" });
      assert.equal(await check(true, "refused"), "refused");
    } finally {
      site.remove();
    }
  });
});
