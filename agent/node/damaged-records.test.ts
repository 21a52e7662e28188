import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { initialAgent } from "../core/agent/index.ts";
import { CERTIFICATE_DUTIES, DIFFERING_PAGES, REVISIONS_FOLDER } from "../core/deployment/index.ts";
import { PageKeeper } from "./page-keeper.ts";
import { RenewalKeeper } from "./renewal-keeper.ts";

suite("a record of lb-deploy that is cut off", () => {
  let folder: SiteFolder;
  setup(() => {
    folder = new SiteFolder();
    for (const name of [CERTIFICATE_DUTIES, DIFFERING_PAGES])
      folder.put({ [`state/${REVISIONS_FOLDER}/${name}`]: '{"format":1,"' });
  });
  teardown(() => folder.remove());
  const folders = () => ({ stateFolder: folder.at("state"), runFolder: folder.at("run") });

  test("has no differing pages, and does not end the inspection", () => {
    assert.deepEqual(new PageKeeper(folders(), () => undefined).listPages("web"), []);
  });

  test("of renewals is reported with its path", async () => {
    const agent = initialAgent(EXAMPLE_START, 0, 0);
    const nginx = { standard: "ocf", provider: "heartbeat", type: "nginx" };
    const web = { kind: "primitive", id: "web", agent: nginx };
    const state = Object({ ...agent, cib: { ...agent.cib, resources: [web] } });
    const keeper = new RenewalKeeper({ ...folders(), state: () => state });
    const [note] = await keeper.listNotes("web");
    // Without duties, closing it only ends its timer.
    rmSync(folder.at("state"), { recursive: true });
    await keeper.close(true);
    assert.equal(note?.kind, "renewal-broken");
    assert.match(note.fix, new RegExp(`^rm .*${CERTIFICATE_DUTIES} && `));
  });
});
