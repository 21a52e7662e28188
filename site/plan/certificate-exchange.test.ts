import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { listPaused, NO_DUTIES } from "../../agent/core/deployment/index.ts";
import {
  type BundleState,
  decideBundle,
  decideSettings,
  type ExchangeFacts,
} from "./certificate-exchange.ts";
import { decideDeletions } from "./deleted-lineages.ts";
import { explainUnfit } from "./fit-certificate.ts";

const DAY_MS = 86_400_000;
const issued = (day: number, names = ["a.example"]) => ({
  fingerprint: `${day} ${names}`,
  validFromMs: day * DAY_MS,
  validToMs: (day + 90) * DAY_MS,
  names,
  about: "",
});
const FACTS: ExchangeFacts = { cause: "command", nowMs: 100 * DAY_MS, choices: [], sites: [] };

/** A host that has the certificate of one day, and has last deployed that of another. */
function has(day: number, before = day, more: Partial<BundleState> = {}): BundleState {
  const files = { id: "/a.pem", problem: "", digest: `${day}`, fileCount: 8, isPublished: false };
  return { ...files, certificate: issued(day), before: issued(before), ...more };
}
const renewed = (day: number, before = day) => has(day, before, { isPublished: true });

suite("an exchange of certificates in the background", () => {
  const back = [{ chosen: issued(50).fingerprint, over: issued(90), number: 1 }];
  for (const [rule, here, there, expected, choices = []] of [
    ["a renewal is copied", renewed(90, 50), renewed(50), "send"],
    ["of two renewals the later one wins", renewed(91, 50), renewed(90, 50), "send"],
    ["a certificate that nobody has deployed stays", has(90, 50), has(50), "leave"],
    ["a missed deployment spares a later certificate", renewed(80), has(90, 50), "leave"],
    ["an older one that was just put in place stays", renewed(90), renewed(50, 90), "leave"],
    ["a clock that is behind copies neither", renewed(101, 50), renewed(50), "leave"],
    ["a missed rollback is copied", renewed(50), renewed(90), "send", back],
    [
      "a whole lineage completes a part",
      renewed(50),
      has(50, 50, { digest: "x", fileCount: 4 }),
      "send",
    ],
  ] as const) {
    test(`${rule}, whichever host leads`, () => {
      const facts = { ...FACTS, choices, cause: "background" } as const;
      assert.equal(decideBundle(here, there, facts).kind, expected);
      assert.equal(decideBundle(there, here, facts).kind, expected === "send" ? "fetch" : expected);
    });
  }
});

suite("a deployment of certificates", () => {
  for (const [rule, here, there, expected] of [
    ["copies a later one", has(90, 50), has(50), "send"],
    ["does not need the peer", has(90, 50), null, "send"],
    ["refuses an older one", has(50, 90), renewed(90), "refuse"],
    ["refuses an older one without the peer too", has(50, 90), null, "refuse"],
    ["refuses a wrong key", has(90, 50, { problem: "key" }), has(50), "refuse"],
    ["is not stopped by an expired one that both have", has(1), has(1), "same"],
    ["fetches the peer's renewal", renewed(50), renewed(90), "fetch"],
    ["spares the peer's undeployed one", has(50), has(90, 50), "warn"],
  ] as const) {
    test(rule, () => assert.equal(decideBundle(here, there, FACTS).kind, expected));
  }

  test("never fetches a later one that has expired", () => {
    const brief = { ...issued(90), validToMs: 96 * DAY_MS };
    const there = { ...renewed(90), certificate: brief, before: brief };
    assert.equal(decideBundle(renewed(50), there, FACTS).kind, "warn");
    assert.equal(decideBundle(has(50, 20), there, FACTS).kind, "send");
  });

  test("refuses bad files that another tool has brought to both hosts", () => {
    const bad = has(90, 50, { problem: "joined" });
    assert.equal(decideBundle(bad, bad, FACTS).kind, "refuse");
    const unused = has(50, 50, { problem: "key" });
    assert.equal(decideBundle(unused, unused, FACTS).kind, "warn");
  });

  test("checks the names and dates of one that another tool has brought to both hosts", () => {
    const decide = (one: BundleState, facts: Partial<ExchangeFacts> = {}) =>
      decideBundle({ isUnread: true, ...one }, one, { ...FACTS, ...facts }).kind;
    const other = has(90, 50, { certificate: issued(90, ["b.example"]) });
    assert.equal(decide(has(101, 50)), "refuse");
    const dropped = decideBundle({ isUnread: true, ...other }, other, FACTS);
    assert.match(dropped.kind === "same" ? (dropped.remark ?? "") : "", /is not for/);
    const passing = [
      decide(has(90, 50)),
      decide(has(101, 50), { isForced: true }),
      decide(has(101, 50), { cause: "background" }),
      decide({ ...has(101, 50), isAutomatic: true }),
      decide({ ...has(101, 50), before: null }),
      decide({ ...has(101, 50), isUnread: false }),
    ];
    assert.deepEqual(new Set(passing), new Set(["same"]));
  });

  const trial = { failure: "", isTrusted: false, defect: "", issuers: ["CN=first"] };
  const whole = has(50, 50, { certificate: { ...issued(50), authority: "CN=root" } });
  for (const [rule, more, facts, expected] of [
    ["is refused", {}, {}, "refuse"],
    ["is refused for the same certificate too", { certificate: issued(50) }, {}, "refuse"],
    ["passes with a warning if forced", {}, { isForced: true }, "doubt"],
    ["passes with a warning from an ACME client", { isAutomatic: true }, {}, "doubt"],
    ["passes if clients trust it", { trial: { ...trial, isTrusted: true } }, {}, "send"],
  ] as const) {
    test(`a chain that no longer reaches its authority ${rule}`, () => {
      const decision = decideBundle(has(90, 50, { trial, ...more }), whole, { ...FACTS, ...facts });
      assert.equal("doubt" in decision ? "doubt" : decision.kind, expected);
    });
  }

  test("records an older one that is intended as a choice", () => {
    const decision = decideBundle(has(50, 90), has(90), { ...FACTS, allowsOlder: true });
    assert.deepEqual(decision, { kind: "send", over: issued(90) });
  });

  for (const [former, next, sites, isFit] of [
    ["a.x b.x", "a.x", [], false],
    ["a.x b.x", "a.x", ["A.x"], true],
    ["a.x b.x", "*.x", [], true],
    ["a.b.x", "*.x", [], false],
    ["*.x", "a.x", ["a.x", "b.x"], false],
  ] as const) {
    test(`${next} may replace ${former} for the sites [${sites}]: ${isFit}`, () => {
      const reason = explainUnfit(issued(90, next.split(" ")), issued(50, former.split(" ")), {
        ...FACTS,
        sites,
      });
      assert.equal(reason === "", isFit);
    });
  }
});

suite("certbot's settings", () => {
  const hook = "/renewal-hooks/deploy/pem";
  const before = { "/cli.ini": "1", "/account": "1", [hook]: "1" };
  const host = (now: Record<string, string>) => ({ now, before, hasRenewals: true });

  test("an edit and the removal of a hook are passed on, and a lost account returns", () => {
    const flows = decideSettings(host(before), host({ "/cli.ini": "2" }));
    assert.deepEqual(flows, { sent: ["/account"], fetched: ["/cli.ini", hook] });
  });

  test("a new host only receives, even if it leads", () => {
    const fresh = { now: { "/cli.ini": "stock" }, before: {}, hasRenewals: false };
    assert.deepEqual(decideSettings(fresh, host(before)), {
      sent: [],
      fetched: Object.keys(before),
    });
  });
});

suite("a lineage that was deleted on one host", () => {
  const had = { fingerprint: "1", isDeleted: false, isUsed: false, isCopy: false };
  for (const [rule, deleting, other, expected] of [
    ["goes on the other host too", {}, {}, [undefined, "removed"]],
    ["stays while the other server uses it", {}, { isUsed: true }, [undefined, "waiting"]],
    ["is missed while its own server uses it", { isUsed: true }, {}, ["missed", "waiting"]],
    ["stays where it was renewed for another use", {}, { fingerprint: "2" }, [undefined, "kept"]],
    [
      "takes an outdated copy along",
      {},
      { fingerprint: "0", isCopy: true },
      [undefined, "removed"],
    ],
    ["is forgotten once both lack it", {}, { isDeleted: true }, ["forgotten", "forgotten"]],
  ] as const) {
    test(rule, () => {
      const [a, b] = [{ x: { ...had, isDeleted: true, ...deleting } }, { x: { ...had, ...other } }];
      assert.deepEqual([decideDeletions(a, b)["x"], decideDeletions(b, a)["x"]], expected);
    });
  }
});

suite("the pause of renewals on the standby", () => {
  const duties = { ...NO_DUTIES, adopted: ["web", "dns"], unused: ["old"], renewedByDns: ["dns"] };
  const server = { addresses: ["192.0.2.1"], holders: ["a"], runsOn: ["a", "b"] };

  test("spares a renewal through DNS that has worked there", () => {
    assert.deepEqual(listPaused(duties, "b", [server]), ["web", "old"]);
  });

  test("ends while the other host cannot renew", () => {
    assert.deepEqual(listPaused(duties, "b", [{ ...server, peerCannotRenew: true }]), ["old"]);
  });
});
