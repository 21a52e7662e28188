import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { describeStatus } from "../../../agent/core/agent/index.ts";
import { renderMonLine } from "../../../ctl/render/status/render-mon.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { type Edit, healthyPair, NOW, property } from "./pair-states.ts";
import { SITUATIONS } from "./situations.ts";

suite("the status of a pair in which a host has never got the data", () => {
  const look = (situation: string, ...more: readonly Edit[]) => {
    const edits = [...(SITUATIONS[situation] ?? assert.fail(situation)), ...more];
    const status = describeStatus(
      edits.reduce((state, edit) => edit(state), healthyPair()),
      NOW,
    );
    const found = status.findings.find(({ code }) => code === "data-missing");
    return { status, found, line: judgeStatus(status).state, isOk: renderMonLine(status).isOk };
  };
  const UPLOADS = "the standby has never got the uploads";

  test("says so in its first line and warns monitoring, while the standby stays ready", () => {
    const { status, found, line, isOk } = look(UPLOADS);
    assert.match(line, /ip2 is ready, but lacks data: \/var\/www\/html\/uploads\.$/);
    assert.equal(status.readiness.find(({ node }) => node === "ip2")?.state, "ready");
    assert.match(found?.fix ?? "", /^on ip1: rsync .* --backup-dir=.* ip2:\/$/);
    assert.equal(isOk, false);
  });

  test("advises an entry that keeps the present ones, and is quiet with it", () => {
    const { found } = look(UPLOADS, property({ "drift-ignore": "/etc/motd" }));
    const [, entries = ""] = /'drift-ignore=(.*)'$/.exec(found?.text ?? "") ?? [];
    assert.equal(entries, "/etc/motd data:/var/www/html/uploads");
    assert.equal(look(UPLOADS, property({ "drift-ignore": entries })).isOk, true);
  });

  test("advises no copy over a database that clients write to", () => {
    const { found, line } = look("the address has moved away from the database");
    assert.match(line, /ip2 is ready, but ip1 lacks data/);
    assert.equal(found?.fix, "");
  });
});
