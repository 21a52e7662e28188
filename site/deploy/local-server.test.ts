import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { suite, test } from "mocha";
import { probePages } from "./local-server.ts";

suite("the probes of many sites", () => {
  // nginx writes the first form, and httpd the second. Neither knows the length of a proxied page.
  for (const connection of ["keep-alive", "Keep-Alive"]) {
    test(`share connections, and each gets its own answer: ${connection}`, async () => {
      let connections = 0;
      const server = createServer(({ headers }, response) => {
        response.writeHead(headers.host?.startsWith("s7.") ? 500 : 200, { connection }).end();
      }).on("connection", () => connections++);
      await once(server.listen(0, "127.0.0.1"), "listening");
      const { port } = Object(server.address());
      const pages = Array.from({ length: 200 }, (_, at) => {
        return { host: "*", port, speaks: "http", site: `s${at}.test`, path: "/" } as const;
      });
      const answers = await probePages(pages, 0);
      server.close();
      assert.deepEqual(
        answers.map((one) => one?.status),
        pages.map((_page, at) => (at === 7 ? 500 : 200)),
      );
      assert.equal(connections, 8);
    });
  }
});
