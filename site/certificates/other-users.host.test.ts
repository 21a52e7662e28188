import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { findOtherUse } from "./other-users.ts";

suite("other users of a deleted lineage", () => {
  let etc: SiteFolder;
  setup(() => {
    etc = new SiteFolder();
    for (const name of ["shop", "shop2"]) {
      etc.put({
        [`le/archive/${name}/cert1.pem`]: "",
        [`le/live/${name}/cert.pem`]: `-> ../../archive/${name}/cert1.pem`,
      });
    }
  });
  teardown(() => etc.remove());

  for (const [rule, files, user] of [
    ["a file that has its path", { "mail/conf": "ETC/le/live/shop/cert.pem" }, "mail/conf"],
    ["a link to a file", { "mail/cert": "-> ../le/live/shop/cert.pem" }, "mail/cert"],
    ["a link to its folder", { "mail/tls": "-> ETC/le/live/shop" }, "mail/tls"],
    ["a link into the archive", { "mail/cert": "-> ../le/archive/shop/cert1.pem" }, "mail/cert"],
    ["a path through a link", { tls: "-> le/live", conf: "ETC/tls/shop/cert.pem" }, "conf"],
    ["no link to another lineage", { "mail/cert": "-> ../le/live/shop2/cert.pem" }, ""],
    ["no link to all lineages", { tls: "-> le/live", loop: "-> loop" }, ""],
    ["no link of our own server", { "web/cert": "-> ../le/live/shop/cert.pem" }, ""],
  ] as const) {
    test(`${rule} counts`, async () => {
      for (const [name, text] of Object.entries(files))
        etc.put({ [name]: text.replace("ETC", etc.top) });
      const places = { top: etc.top, certbot: etc.at("le"), own: [etc.at("web")] };
      assert.equal(etc.short(await findOtherUse("shop", places)), user && `${user} uses it`);
    });
  }
});
