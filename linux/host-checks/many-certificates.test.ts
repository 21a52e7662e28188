import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { issueCertificate } from "../../test/support/site/issue-certificate.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { type CertificatePair, checkLoadedPairs, checkPairs } from "./certificates.ts";

suite("a check of many certificates", () => {
  let site: SiteFolder;
  let pairs: readonly CertificatePair[];
  setup(() => {
    site = new SiteFolder();
    const { pem, key } = issueCertificate("shop.example");
    const names = Array.from({ length: 40 }, (_, at) => `${at}.pem`);
    site.put(Object.fromEntries(names.map((name) => [name, pem + key])));
    pairs = names.map((name) => ({ certificateFile: site.at(name), keyFile: null }));
  });
  teardown(() => site.remove());

  // An agent that does not answer its heartbeat process counts as hanging.
  for (const [server, check] of [
    ["httpd", () => checkPairs(pairs)],
    ["nginx and HAProxy", () => checkLoadedPairs(pairs, [])],
  ] as const) {
    test(`lets the agent do other work meanwhile: ${server}`, async () => {
      let hasAnswered = false;
      setImmediate(() => {
        hasAnswered = true;
      });
      assert.deepEqual([await check(), hasAnswered], [[], true]);
    });
  }
});
