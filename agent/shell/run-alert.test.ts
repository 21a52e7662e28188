import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { runAlert } from "./run-alert.ts";

const SETTINGS = { options: {}, meta: {} };
const CALL = { joined: 0, timeoutMs: 30_000, timestampFormat: "%s" };

suite("what an alert agent says", () => {
  let folder: string;
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-alert-"));
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));
  const ports = () => {
    return { cluster: "web", node: "ip1", programFolder: folder, toolsFolder: "/nowhere" };
  };

  test("has no password of its recipient's address", async () => {
    const recipient = { id: "r", value: "https://me:hunter2@example.com/", ...SETTINGS };
    const path = join(folder, "agent");
    writeFileSync(path, '#!/bin/sh\necho "to $CRM_alert_recipient"\n', { mode: 0o755 });
    const alert = { id: "a", path, recipients: [recipient], ...SETTINGS };
    const message = { kind: "facts", atWallMs: 0, facts: { kind: "node" } } as const;
    const end = await runAlert({ ...CALL, alert, recipient, message }, ports());
    assert.deepEqual(end, { isOk: true, said: "to https://me:(hidden)@example.com/" });
  });

  test("is the reason alone where a mail cannot be sent", async () => {
    writeFileSync(join(folder, "lb-alert.cjs"), 'console.error("no route"); process.exit(1);');
    const alert = { id: "a", path: "mail", recipients: [], ...SETTINGS };
    const message = { kind: "news", news: [] } as const;
    const end = await runAlert({ ...CALL, alert, recipient: null, message }, ports());
    assert.deepEqual(end, { isOk: false, said: "no route" });
  });
});
