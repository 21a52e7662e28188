import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { exampleInput } from "../../test/support/what-if/example.ts";
import { askStatusPage } from "./doctor-facts.ts";
import { readResources } from "./find-ways.ts";

test("doctor: the status page is asked where the resource has it", async () => {
  // Stands in for httpd, by the name that it gives itself.
  const server = createServer(({ url }, response) => {
    response.writeHead(url === "/here" ? 200 : 404, { server: "Apache" }).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert.ok(typeof address === "object" && address !== null);
  const origin = `127.0.0.1:${address.port}`;
  const urls = [`http://${origin}/here`, `http://me:secret@${origin}/gone`, "no address"];
  const resources = urls.map(
    (url, at) => `<primitive id="web${at}" class="ocf" provider="heartbeat" type="apache">
      <instance_attributes id="a${at}"><nvpair id="u${at}" name="statusurl" value="${url}"/>
      </instance_attributes></primitive>`,
  );
  const lib = mkdtempSync(join(tmpdir(), "doctor-"));
  try {
    const { cib } = exampleInput({ resources: resources.join("") });
    writeFileSync(join(lib, "cib.json"), JSON.stringify({ content: cib }));
    const own = readResources(lib).statusUrls.filter(({ host }) => host === origin);
    const pages = await Promise.all(own.map(askStatusPage));
    assert.deepEqual(pages.flat(), [
      { url: `http://${origin}/here`, status: 200 },
      { url: `http://${origin}/gone`, status: 404 },
    ]);
  } finally {
    server.close();
    rmSync(lib, { recursive: true });
  }
});
