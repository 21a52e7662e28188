import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { checkCertificatePair } from "../../linux/host-checks/index.ts";
import { listPemForms, PemAuthority } from "../../test/support/site/pem-forms.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { explainUnverified } from "../plan/fit-certificate.ts";
import { nameTexts } from "./bundles.ts";
import { tryCertificate } from "./handshake.ts";

suite("a new certificate in the place of one with a whole chain", () => {
  const authority = new PemAuthority();
  let site: SiteFolder;
  suiteSetup(() => {
    site = new SiteFolder();
  });
  suiteTeardown(() => site.remove());

  // Only a server can tell whether it has the pass phrase of a key.
  const forms = listPemForms(authority).filter(({ name }) => !name.includes("locked"));
  for (const [at, { name, make, refusal }] of forms.entries()) {
    test(`${name}: ${refusal === undefined ? "accepted" : "refused"}`, async () => {
      const { chain, key } = make();
      site.put({ [`${at}.crt`]: chain, [`${at}.key`]: key });
      const pair = { certificateFile: site.at(`${at}.crt`), keyFile: site.at(`${at}.key`) };
      const former = nameTexts({ chain: ["crt"] }, { crt: authority.whole().chain });
      const found =
        checkCertificatePair(pair, Date.now())[0]?.problem ??
        explainUnverified(await tryCertificate(chain, key), former);
      assert.match(found, refusal ?? /^$/);
    });
  }
});
