// Pages and fields of messages that are made from tables. `UPDATE=1 npm test` writes them again.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { suite, test } from "mocha";
import { renderDoctorPage } from "../packaging/generate/doctor-page.ts";
import { renderExitCodesPage } from "../packaging/generate/exit-codes-page.ts";
import { renderProtoFiles } from "../packaging/generate/message-fields.ts";
import { renderPcsPage } from "../packaging/generate/pcs-page.ts";
import {
  renderClusterFileFields,
  renderCodesPage,
  renderFindingsPage,
  renderJsonPage,
  renderOptionsPage,
  renderPropertyList,
} from "../packaging/generate/reference-pages.ts";
import { renderToolsPage } from "../packaging/generate/tools-page.ts";

suite("generated pages", () => {
  for (const [path, text] of [
    ["docs/cluster-yaml.md", renderClusterFileFields()],
    ["docs/properties.md", renderPropertyList()],
    ["docs/options.md", renderOptionsPage()],
    ["docs/codes.md", renderCodesPage()],
    ["docs/doctor.md", renderDoctorPage(readFileSync("docs/doctor.md", "utf8"))],
    ["docs/exit-codes.md", renderExitCodesPage()],
    ["docs/findings.md", renderFindingsPage()],
    ["docs/json.md", renderJsonPage()],
    ["docs/pacemaker-tools.md", renderToolsPage()],
    ["docs/pcs.md", renderPcsPage()],
    ...renderProtoFiles(),
  ] as const) {
    test(`${path} says what the programs do`, () => {
      if (process.env["UPDATE"] === "1") writeFileSync(path, text);
      assert.equal(readFileSync(path, "utf8"), text);
    });
  }
});
