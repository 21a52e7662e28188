import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { renderRsync } from "../../base/index.ts";
import { selectSavedNotes } from "./restore-host.ts";

suite("the notes of a restored host", () => {
  const copy = { text: "too large", command: renderRsync({ to: "NEW-HOST", paths: ["/srv/a"] }) };
  const label = { text: "no rule", command: "semanage fcontext -a -t httpd_sys_content_t /srv/a" };
  const mount = { text: "on shared storage", command: "" };

  test("a list of gaps replaces only the advice to copy from the saved host", () => {
    assert.deepEqual(selectSavedNotes([copy, label, mount], true), [label, mount]);
  });

  test("a backup without that list keeps all notes", () => {
    assert.deepEqual(selectSavedNotes([copy, label, mount], false), [copy, label, mount]);
  });
});
