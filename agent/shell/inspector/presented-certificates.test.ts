import assert from "node:assert/strict";
import { once } from "node:events";
import { createSecureContext, createServer } from "node:tls";
import { suite, test } from "mocha";
import { issueCertificate } from "../../../test/support/site/issue-certificate.ts";
import { SiteFolder } from "../../../test/support/site/site-folder.ts";
import { PresentedNames } from "./presented-certificates.ts";

suite("the certificates that a server presents", () => {
  test("names take turns and then rest, and one that is in no file is described", async () => {
    const [filed, other] = [issueCertificate("filed.test"), issueCertificate("other.test")];
    const folder = new SiteFolder();
    folder.put({ "filed.pem": filed.pem });
    let [count, hasOther] = [0, true];
    const server = createServer({
      SNICallback: (name, done) => {
        const { pem: cert, key } = name === "0.test" && hasOther ? other : filed;
        count += 1;
        done(null, createSecureContext({ cert, key }));
      },
    }).listen(0, "127.0.0.1");
    try {
      await once(server, "listening");
      const pages = [0, 1, 2, 3, 4, 5].map((at) => ({ site: `${at}.test`, path: "/" }));
      const { port } = Object(server.address());
      const names = new PresentedNames();
      const find = () =>
        names.find({
          ...{ resource: "web", generation: "1", isAsked: false },
          facts: [{ kind: "certificate", name: folder.at("filed.pem"), value: "1" }],
          listeners: [{ host: "*", port, speaks: "https", pages }],
        });
      const early = Object.values(await find());
      assert.deepEqual([count, early.includes("")], [4, false], "the result changes only once");
      await find();
      const { "0.test": unfiled = "", ...rest } = await find();
      assert.deepEqual(Object.values(rest), ["", "", "", "", ""]);
      assert.match(unfiled, /^[0-9a-f]{8} other\.test, valid from/);
      // As after a reload, when an old worker has taken the connection.
      [count, hasOther] = [0, false];
      assert.equal((await find())["0.test"], "", "that name does not rest");
      await find();
      assert.equal(count, 1);
    } finally {
      server.close();
      folder.remove();
    }
  });

  test("each handshake is completed, and not repeated where the server logs that", async () => {
    const { pem, key } = issueCertificate("filed.test");
    const folder = new SiteFolder();
    folder.put({ "filed.pem": pem });
    let [completed, nowMs] = [0, 0];
    const server = createServer({ cert: pem, key }, (socket) => {
      completed += 1;
      socket.resume();
    }).listen(0, "127.0.0.1");
    try {
      await once(server, "listening");
      const { port } = Object(server.address());
      const names = new PresentedNames(() => nowMs);
      const countAfter = async (generation: string, logging = {}): Promise<number> => {
        nowMs += 3_600_000;
        await names.find({
          ...{ resource: "web", generation, isAsked: false },
          facts: [{ kind: "certificate", name: folder.at("filed.pem"), value: "1" }],
          listeners: [{ host: "*", port, speaks: "https", pages: [], ...logging }],
        });
        return completed;
      };
      assert.deepEqual([await countAfter("1"), await countAfter("1")], [1, 2]);
      const logging = { logsEmptyConnections: true };
      assert.deepEqual([await countAfter("1", logging), await countAfter("2", logging)], [2, 3]);
    } finally {
      server.close();
      folder.remove();
    }
  });
});
