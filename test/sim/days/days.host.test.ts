import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { bundleSimulator, SeedRunner } from "../find-defects.ts";
import { judgeDay } from "./judge-day.ts";
import { playDay } from "./play-day.ts";

/** Days on which a weaker rule raises a false alarm. `npm run sim -- --days` plays more. */
const HEALTHY: Readonly<Record<string, readonly number[]>> = {
  "a bot with a broken URL": [1, 21, 9044, 30002, 30053, 32204, 33824, 50582, 50678],
  "guessers at a rate limit or a tarpit": [8, 12],
  "backends that are retired, or no longer used": [9, 11, 15, 25, 58, 5079],
  "long polls and slow reports": [16, 18, 19, 30, 30506],
  "blocked crawlers in a pause": [5135, 7082, 7255, 9064],
  "blocked crawlers that come as rejected bots leave": [50391, 50623, 70033],
  "a guesser that is banned soon, and was the only client": [70950],
  "more addresses than the table of the watch holds": [181],
};
const WITH_FAULT: Readonly<Record<string, readonly number[]>> = {
  "of several kinds": [1002, 1003, 1004, 1005, 1006, 1007, 1008, 1040],
  "behind an allow list": [9001, 9578],
  "beside scanners": [9176, 9449],
  "beside requests that began before them": [9064, 9275, 9362, 9473, 41081, 41091, 41250, 41267],
  "that cut a host off, and are followed by a night or by a bot's errors": [41089, 42374],
  "that shut out a few clients at a time": [9259, 9394, 9501, 9567, 40033],
  "beside a bot's errors, which follow the address": [9040],
  "that end while spare backends stay switched off": [63165],
  "whose move is followed by a night": [62096, 62199],
  "that make a slow page of one host quick": [9369],
};
/** The same for sites with an application: a login, ids in URLs, a gateway, effects. */
const HEALTHY_APPLICATIONS: Readonly<Record<string, readonly number[]>> = {
  "a prefix that shares its backend with a bot's errors": [30002, 32204, 50678],
  "a prefix that falls silent beside event streams": [6, 200009, 200011],
  "a root that is slow now and then": [200001, 917811],
  "impatient clicks on a busy site": [914697, 961257],
  "closed tabs, and polls that are cancelled in a lull": [914241, 914598],
  "impatient crawlers that a login refuses": [952074],
  "short links that redirect permanently, with a few errors": [1000033, 1000063, 1000087],
  "a bot with a broken URL beside such links": [1000236, 1000291, 1000321],
};
const FAULTY_APPLICATIONS: Readonly<Record<string, readonly number[]>> = {
  "a certificate in front of a backend that refuses probes": [1103],
  "the database behind a gateway, beside retired backends": [1108, 1132],
  "the database behind a login, on HAProxy and on a quiet site": [1148, 1194],
  "one host, in a night with streams and uploads": [1192],
  "both hosts, after impatient crawlers that a login redirects": [951111],
};

/** These tests run at the lowest priority, so they may have to wait for all others. */
const BUSY_MAX_MS = 7_200_000;

suite("generated days", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-days-"));
  const runner = new SeedRunner(join(folder, "worker.cjs"));
  suiteSetup(() => bundleSimulator(join(folder, "worker.cjs"), null));
  suiteTeardown(() => {
    runner.end();
    rmSync(folder, { recursive: true, force: true });
  });

  async function keepRules(seeds: readonly number[], hasFault: boolean, isPlain = true) {
    for (const seed of seeds)
      assert.equal(await runner.run({ day: { seed, hasFault, isPlain } }), null);
  }

  for (const [name, seeds] of Object.entries(HEALTHY_APPLICATIONS)) {
    test(`no needless request or alarm for ${name}`, () => keepRules(seeds, false, false)).timeout(
      BUSY_MAX_MS,
    );
  }

  for (const [name, seeds] of Object.entries(FAULTY_APPLICATIONS)) {
    test(`a fault of ${name} is handled`, () => keepRules(seeds, true, false)).timeout(BUSY_MAX_MS);
  }

  for (const [name, seeds] of Object.entries(HEALTHY)) {
    test(`no alarm for ${name}`, () => keepRules(seeds, false)).timeout(BUSY_MAX_MS);
  }

  for (const [name, seeds] of Object.entries(WITH_FAULT)) {
    test(`faults ${name} are handled`, () => keepRules(seeds, true)).timeout(BUSY_MAX_MS);
  }

  test("pages that hang beside a working main page are reported if the operator names one", () => {
    const instead = { name: "", isOfBoth: true, backends: "hang", isBelowPaths: true } as const;
    const { looks, notices, world } = playDay({ seed: 914622, hasFault: true, instead });
    assert.ok(world.site.application.ownPaths.length > 0);
    assert.ok(looks.some(({ claim }) => claim === "warning" || claim === "outage"));
    assert.ok(notices.some(({ kind }) => kind === "mail"));
    assert.ok(notices.every(({ kind }) => kind !== "move"));
  }).timeout(BUSY_MAX_MS);

  test("spare backends that no page names are not given as the cause of a failing part", () => {
    const { looks } = playDay({ seed: 62088, hasFault: true, isPlain: true });
    const partial = looks.filter(({ codes }) => codes.includes("clients-partly-served"));
    assert.ok(partial.length > 0);
    for (const { line } of partial) assert.doesNotMatch(line, /hosts: no backend of blue/);
  }).timeout(BUSY_MAX_MS);

  test("an expired certificate of one host moves the service, also behind a login", () => {
    const { notices } = playDay({ seed: 964052, hasFault: true });
    assert.equal(notices.filter(({ kind }) => kind === "move").length, 1);
  }).timeout(BUSY_MAX_MS);

  test("new clients whose handshakes never end are reported without an alarm", () => {
    const { looks } = playDay({ seed: 41274, hasFault: true, isPlain: true });
    assert.ok(looks.some(({ codes }) => codes.includes("clients-wait")));
  }).timeout(BUSY_MAX_MS);

  test("the judge objects to silence in a fault, and to the same alarm on a healthy day", () => {
    const day = playDay({ seed: 1002, hasFault: true, isPlain: true });
    const silent = day.looks.map((look) => ({ ...look, claim: "served" }) as const);
    assert.match(judgeDay({ ...day, looks: silent }).join(), /no outage is reported/);
    assert.match(judgeDay({ ...day, notices: [] }).join(), /no record.*no mail/);
    const { world } = playDay({ seed: 1002, hasFault: false, isPlain: true });
    assert.match(judgeDay({ ...day, world }).join(), /exit status at .*outage at .*mail at /);
  }).timeout(BUSY_MAX_MS);
});
