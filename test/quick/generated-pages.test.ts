// Pages and fields of messages that are made from tables. `UPDATE=1 npm test` writes them again.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { suite, test } from "mocha";
import { renderProtoFiles } from "../../scripts/pages/message-fields.ts";
import { renderPcsPage } from "../../scripts/pages/pcs-page.ts";
import {
  renderCodesPage,
  renderJsonPage,
  renderSettingsPage,
} from "../../scripts/pages/reference-pages.ts";
import { renderToolsPage } from "../../scripts/pages/tools-page.ts";

suite("generated pages", () => {
  for (const [path, text] of [
    ["docs/reference/settings.md", renderSettingsPage()],
    ["docs/reference/codes.md", renderCodesPage()],
    ["docs/reference/json.md", renderJsonPage()],
    ["docs/migrate/crm-tools.md", renderToolsPage()],
    ["docs/migrate/pcs-commands.md", renderPcsPage()],
    ...renderProtoFiles(),
  ] as const) {
    test(`${path} says what the programs do`, () => {
      if (process.env["UPDATE"] === "1") writeFileSync(path, text);
      assert.equal(readFileSync(path, "utf8"), text);
    });
  }
});
