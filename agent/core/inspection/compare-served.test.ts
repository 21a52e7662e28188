import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { explainDriftEntry, type ResourceInspection } from "../model/index.ts";
import { compareHosts } from "./merge-site-reports.ts";

const URL = "http://shop.example:80/";
const PAGE = { url: URL, own: "200", other: "502", source: "" };
const SOCKET = "/run/php/fpm.sock";
const STOCK = "/etc/pki/tls/certs/localhost.crt";

function compare(here: Partial<ResourceInspection>, there: typeof here, declared = "") {
  const inspect = (one: typeof here) => ({
    resources: [{ resource: "web", findings: [], facts: [], ...one }],
  });
  return compareHosts({ here: inspect(here), there: inspect(there), sites: [], declared });
}
const namesOf = ({ differences }: ReturnType<typeof compare>) =>
  differences.map(({ kind, name }) => `${kind} ${name}`);
const file = (value: string) => ({ facts: [{ kind: "file", name: "/a.conf", value } as const] });

suite("what lies beyond the files of a server", () => {
  test("a page that either host has recorded is a difference on both", () => {
    const [own] = compare({ pages: [PAGE] }, {}).differences;
    const [other] = compare({}, { pages: [PAGE] }).differences;
    assert.deepEqual([own?.name, own?.here, other?.here], [URL, "200", "502"]);
  });

  test("the entry that the warning names is valid, and ends it", () => {
    assert.equal(explainDriftEntry(`page:${URL}`), null);
    const { differences, ignored } = compare({ pages: [PAGE] }, {}, `page:${URL}`);
    assert.deepEqual([differences.length, ignored.length], [0, 1]);
  });

  test("a page is left to the files where they differ, or where it is one", () => {
    assert.deepEqual(namesOf(compare({ pages: [PAGE], ...file("1") }, file("2"))), [
      "file /a.conf",
    ]);
    assert.deepEqual(namesOf(compare({ pages: [{ ...PAGE, source: "/www/index.html" }] }, {})), []);
  });

  test("a socket that one host lacks is the cause of its failing page", () => {
    const has = (hasSocket: boolean) => ({ applications: [{ name: SOCKET, hasSocket }] });
    assert.deepEqual(namesOf(compare({ ...has(true), pages: [PAGE] }, has(false))), [
      `application ${SOCKET}`,
    ]);
    assert.deepEqual(namesOf(compare(has(true), {})), [], "the other host reports none");
  });

  test("applications and unresolved paths are listed as not compared, without a warning", () => {
    const both = { applications: [{ name: SOCKET, hasSocket: true }], unresolved: ["$site/www"] };
    const { differences, uncompared } = compare(both, both);
    assert.deepEqual(differences, []);
    assert.deepEqual(
      uncompared.map(({ reason }) => reason),
      ["unresolved", "application"],
    );
  });

  test("stock certificates differ without a warning only while both are placeholders", () => {
    const stock = (value: string, isPlaceholder: boolean) => ({
      facts: [{ kind: "certificate", name: STOCK, value, isPlaceholder } as const],
    });
    const quiet = compare(stock("1", true), stock("2", true));
    assert.deepEqual([namesOf(quiet), quiet.listed[0]?.reason], [[], "placeholder"]);
    assert.deepEqual(namesOf(compare(stock("1", false), stock("2", true))), [
      `certificate ${STOCK}`,
    ]);
  });
});
