import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { pairPaths } from "../../resource-agents/server-process/site-path.ts";
import type { Order } from "../../test/support/site/issue-certificate.ts";
import { PemAuthority } from "../../test/support/site/pem-forms.ts";
import { type Files, SiteFolder } from "../../test/support/site/site-folder.ts";
import { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import { listLoneCertificates, reviewCertificates } from "./review-deployment.ts";

suite("a deployment of the configuration that brings", () => {
  const authority = new PemAuthority();
  const whole = (order?: Order): string => Object.values(authority.whole(order)).join("");
  const expired = authority.issue({ by: authority.root, days: [-9, -1] });
  const { pem, key } = authority.issue();
  let site: SiteFolder;
  setup(() => {
    site = new SiteFolder();
  });
  teardown(() => site.remove());

  for (const [rule, name, text, more, expected] of [
    ["a whole chain alone needs no reload", "a.pem", whole(), {}, [0, true]],
    ["a whole chain and an edit needs one", "a.pem", whole(), { "conf/main": "2" }, [0, false]],
    [
      "a new OCSP response with it is no edit",
      "a.pem",
      whole(),
      { "conf/a.pem.ocsp": "2" },
      [0, true],
    ],
    ["no intermediate is stopped", "a.pem", pem + key, {}, [1, true]],
    ["one that is not valid yet is stopped", "a.pem", whole({ days: [1, 90] }), {}, [1, true]],
    ["an expired one without a chain too", "a.pem", expired.pem + expired.key, {}, [1, true]],
    ["no intermediate under a new name too", "b.pem", pem + key, { "conf/main": "2" }, [1, false]],
  ] as const) {
    test(rule, async () => {
      const store = new RevisionStore(site.at("store"));
      const survey = (changes: Files) => {
        site.put(changes);
        const { files } = scanFiles({ trees: [site.at("conf")], shared: [], excluded: [] }, []);
        for (const one of files) if (one.kind === "file") store.addFile(one.path, one.content);
        store.settle();
        return files;
      };
      const bases = [survey({ "conf/main": "1", "conf/a.pem": whole() })];
      const next = survey({ [`conf/${name}`]: text, ...more });
      const paths = pairPaths([{ certificateFile: site.at(`conf/${name}`), keyFile: null }]);
      const reviewed = { paths, next, bases, unread: [] };
      const found = await reviewCertificates(Object({ store, node: "a" }), reviewed);
      assert.deepEqual([found.length, listLoneCertificates(reviewed).length > 0], expected);
    });
  }
});
