import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import type { ProbedPage } from "../../agent/core/deployment/index.ts";
import { LoginPages } from "./login-pages.ts";
import { RefusingBackends } from "./refusing-backends.ts";

function pageOf(path: string, more: Partial<ProbedPage> = {}): ProbedPage {
  return { host: "*", port: 80, speaks: "http", site: "www", path, group: "app", ...more };
}

/** Requests the pages from a server with these statuses, by default 200. Returns what was sent. */
async function play(
  backends: RefusingBackends,
  pages: readonly ProbedPage[],
  statuses: Readonly<Record<string, number>>,
): Promise<readonly string[]> {
  const sent: string[] = [];
  await backends.request(pages, async (some) => {
    sent.push(...some.map(({ path }) => path));
    return some.map(({ path }) => ({ outcome: "ok", status: statuses[path] ?? 200 }));
  });
  return sent;
}

suite("a command's requests to a backend that refuses", () => {
  const [root, api, other] = [pageOf("/"), pageOf("/api/"), pageOf("/other/")];

  test("are not repeated by further commands for an hour after a 401", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-logins-"));
    const sent: (readonly string[])[] = [];
    for (const atMs of [0, 60_000, 3_700_000]) {
      const backends = new RefusingBackends(undefined, new LoginPages(folder, atMs));
      sent.push(await play(backends, [root, api], { "/": 401 }));
    }
    rmSync(folder, { recursive: true });
    assert.deepEqual(sent, [["/"], [], ["/"]]);
  });

  for (const status of [401, 403, 429]) {
    test(`end with the first ${status}, while other backends get theirs`, async () => {
      const pages = [root, root, api, pageOf("/blog/", { group: "blog" })];
      assert.deepEqual(await play(new RefusingBackends(), pages, { "/": status }), ["/", "/blog/"]);
    });
  }

  test("go on at the operator's own paths", async () => {
    const own = pageOf("/health", { isRequested: true });
    const sent = await play(new RefusingBackends(), [root, own, own], { "/": 401, "/health": 401 });
    assert.deepEqual(sent, ["/", "/health", "/health"]);
  });

  test("show once what new files do to the refused page, and to those that worked", async () => {
    const [active, pages] = [new RefusingBackends(), [root, api, other]];
    const standby = new RefusingBackends(active);
    await play(active, pages, { "/api/": 401 });
    await play(standby, [api], { "/api/": 401 });
    standby.noteNewFiles();
    assert.deepEqual(await play(standby, pages, { "/api/": 401 }), ["/", "/api/"]);
    assert.deepEqual(await play(standby, [root], { "/": 403 }), ["/"]);
    assert.deepEqual(await play(standby, pages, {}), []);
  });

  test("of a thousand accepted pages all are requested", async () => {
    const pages = Array.from({ length: 1000 }, (_, at) => pageOf(`/${at}/`));
    assert.equal((await play(new RefusingBackends(), pages, {})).length, 1000);
  });
});
