/** Which findings of the status reach a mailbox, and when. */
import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import { FINDING_CODES, UNMAILED_REASONS } from "../../../agent/core/model/index.ts";
import type { Obstacle } from "../../../base/index.ts";
import { ended } from "../../support/agent/example-events.ts";
import { openMailbox } from "./mailbox.ts";
import {
  alone,
  attribute,
  configured,
  type Edit,
  inspected,
  obstacles,
  PASSIVE,
  property,
  set,
  WATCHDOGS,
  WEB,
  watched,
  within,
} from "./pair-states.ts";
import { SITUATIONS } from "./situations.ts";

const HOUR = 3600;
const named = (name: string): readonly Edit[] => SITUATIONS[name] ?? assert.fail(name);
const blocks = (problem: string): Obstacle => ({ severity: "blocks", problem, remedy: "" });
const CLOSED = named("a firewall on the standby");
const TYPO = obstacles("there", blocks("/etc/a.conf:1: oops"));
const NOT_DC = set({ dc: "ip2" });

/** Findings that their situations show only as a part of another one. */
const UNMERGED = {
  "the state folder is full": [inspected("there", { stateFolder: "no space left" })],
  "the standby's watchdog does not work": [
    WATCHDOGS,
    within("selfFencing", { there: { timeoutMs: 0, problem: "/dev/watchdog is busy" } }),
  ],
};

suite("every code of a finding", () => {
  const played = new Map<string, readonly string[]>();
  suiteSetup(function () {
    this.timeout(120_000);
    for (const [name, edits] of Object.entries({ ...SITUATIONS, ...UNMERGED })) {
      const node = openMailbox();
      node.stay(HOUR / 2, ...edits);
      node.stay(HOUR / 2);
      played.set(name, node.told());
    }
  });

  for (const [code, { mail }] of FINDING_CODES) {
    const isMailed = !Object.hasOwn(UNMAILED_REASONS, mail);
    test(`${code} is ${isMailed ? "mailed once, with its end" : `not mailed: ${mail}`}`, () => {
      const stories = [...played.values()].map((told) =>
        told.flatMap((one) => (one.slice(1) === code ? one.charAt(0) : [])).join(""),
      );
      // A situation may have several findings of one code, such as one for each host.
      const isPaired = (story: string): boolean =>
        story === "+".repeat(story.length / 2) + "-".repeat(story.length / 2);
      assert.ok(stories.every(isPaired), stories.filter(Boolean).join(" "));
      assert.equal(stories.includes("+-"), isMailed, "a mailed code needs a situation of its own");
    });
  }

  for (const name of [
    "all is well",
    "a new cluster",
    "the standby was stopped",
    "a standby",
    "a node in maintenance",
    "the cluster in maintenance",
    "all resources are kept stopped",
    "all is disabled",
    "unmanaged",
    "banned from the standby",
    "a host drains",
    "a host steps aside",
    "a backend in maintenance",
    "a change waits for its confirmation",
  ]) {
    test(`${name}: no mail`, () => assert.deepEqual(played.get(name), []));
  }
});

suite("mail about findings", () => {
  test("a closed port on the standby has the released code of webhooks, and its node", () => {
    const node = openMailbox();
    node.stay(19, ...CLOSED);
    assert.deepEqual(node.news, []);
    node.stay(2, ...CLOSED);
    node.stay(21);
    assert.deepEqual(
      node.news.map(({ code, node, finding, isOver }) => [code, node, finding, isOver]),
      [
        ["readinessChanged", "ip2", "port-closed", false],
        ["readinessChanged", "ip2", "port-closed", true],
      ],
    );
  });

  test("a host that waits alone tells somebody, unlike one that serves without a quorum", () => {
    const node = openMailbox();
    const ignores = property({ "no-quorum-policy": "ignore" });
    const [gone = ignores, , ...votes] = named("no quorum");
    node.stay(HOUR, gone, ...votes, ignores);
    assert.deepEqual(node.told(), []);
    node.stay(21, ...named("a start without the other node"));
    assert.deepEqual(node.told(), ["+waits-for-peer"]);
    assert.match(node.news[0]?.text ?? "", /^ip1 serves no clients\. .*quorum unblock/);
  });

  test("the same typo on both hosts is one message", () => {
    const node = openMailbox();
    node.stay(HOUR, TYPO, obstacles("here", blocks("/etc/a.conf:1: oops")));
    node.stay(HOUR);
    assert.equal(node.told().length, 2, node.told().join());
  });

  test("a text that counts days is one finding, and another file is another one", () => {
    const expiring = (name: string, days: number): Obstacle => ({
      ...blocks(`certificate "/etc/${name}.crt": expires in ${days} days`),
      severity: "warns",
    });
    const node = openMailbox();
    for (const days of [13, 12]) node.stay(HOUR, obstacles("here", expiring("a", days)));
    assert.equal(node.news.length, 1);
    node.stay(HOUR, obstacles("here", expiring("a", 11), expiring("b", 13)));
    node.stay(HOUR, obstacles("here", expiring("a", 11)));
    assert.match(node.news.at(-1)?.text ?? "", /^Resolved: .*b\.crt.*Other warnings remain$/);
    node.stay(HOUR, obstacles("here", { ...expiring("a", 0), code: "certificate-expired" }));
    assert.equal(node.told().slice(3).join(), "+readiness-warning", "expired is not resolved");
  });

  test("a warning that turns into a block is not resolved", () => {
    const node = openMailbox();
    const check = blocks("the check fails on this host");
    node.stay(30, obstacles("there", { ...check, severity: "warns" }));
    node.stay(HOUR, obstacles("there", check));
    node.stay(HOUR);
    assert.deepEqual(node.told(), [
      "+readiness-warning",
      "+standby-not-ready",
      "-standby-not-ready",
    ]);
  });

  for (const [what, ...edits] of [
    ["its node is in standby", TYPO, attribute("standby", "ip2")],
    ["its node is in maintenance", TYPO, attribute("maintenance", "ip2")],
    ["the cluster is in maintenance", TYPO, property({ "maintenance-mode": "true" })],
  ] as const) {
    test(`a finding waits while ${what}`, () => {
      const node = openMailbox();
      node.stay(HOUR, ...edits);
      assert.deepEqual(node.told(), []);
      node.stay(21, TYPO);
      assert.deepEqual(node.told(), ["+standby-not-ready"]);
    });
  }

  test("a drill, and a constraint that an operator wrote, cause none", () => {
    const node = openMailbox();
    const avoids = { kind: "location", resource: WEB.id, score: -1_000_000, node: "ip2" } as const;
    node.stay(HOUR, configured({ constraints: [{ ...avoids, id: "stay-off" }] }));
    node.happen("ip1 drillBegun drill=1 scenario=heartbeat-cut node=ip1");
    node.stay(60, ...named("without the other node and the witness"));
    assert.deepEqual(node.told(), []);
  });

  test("an edit that is deployed within ten minutes causes none, and a forgotten one does", () => {
    const unread = { ...blocks("has not read /etc/a.conf"), severity: "warns" } as const;
    const edited = obstacles("here", { ...unread, code: "files-unread" });
    const node = openMailbox();
    node.stay(590, edited);
    node.stay(60);
    node.stay(590, edited);
    assert.deepEqual(node.told(), []);
    node.stay(20, edited);
    assert.deepEqual(node.told(), ["+readiness-warning"]);
  });

  test("a finding has not ended when its node is away, or its server is stopped in standby", () => {
    const node = openMailbox();
    node.stay(60, ...CLOSED);
    node.stay(HOUR, attribute("standby", "ip2"));
    node.stay(HOUR, alone("goodbye", "gone"));
    node.stay(60, ...CLOSED);
    assert.deepEqual(node.told(), ["+port-closed"]);
  });

  test("a finding stays the same when its node takes over", () => {
    const node = openMailbox();
    node.stay(60, TYPO);
    node.stay(
      HOUR,
      TYPO,
      PASSIVE,
      configured({ resourceDefaults: { "resource-stickiness": "9" } }),
    );
    assert.deepEqual(node.told(), ["+standby-not-ready"]);
  });

  test("a check that names another file each time gets few messages, and no all-clear", () => {
    const node = openMailbox();
    for (let round = 0; round < 40; round++)
      node.stay(30, obstacles("there", blocks(`/tmp/${round}/a.conf:1: oops`)));
    assert.ok(node.news.length <= 8, node.told().join());
    assert.match(node.news.at(-1)?.text ?? "", /Other warnings remain$/);
  });

  for (const seconds of [8, 30, 150, 1500, 7500]) {
    test(`one that comes and goes every ${seconds} s gets a few messages, and its true end`, () => {
      const node = openMailbox();
      const full = inspected("there", { bootGap: "disabled" });
      for (let round = 0; round < 12; round++) {
        node.stay(seconds, full);
        node.stay(seconds);
      }
      node.stay(7 * HOUR);
      assert.ok(node.news.length <= 10, node.told().join());
      assert.deepEqual(node.told().slice(-2), ["+not-at-boot", "-not-at-boot"]);
    });
  }
});

suite("mail about findings, from two nodes", () => {
  test("the other node leaves to the DC what that has sent", () => {
    const [dc, other] = [openMailbox(), openMailbox(NOT_DC)];
    for (const edits of [CLOSED, []]) {
      for (const node of [dc, other]) node.stay(30, ...edits);
      other.happen(...dc.notes.splice(0));
      for (const node of [dc, other]) node.stay(HOUR, ...edits);
    }
    assert.deepEqual([dc.told(), other.told()], [["+port-closed", "-port-closed"], []]);
  });

  test("it sends what only its own status shows", () => {
    const node = openMailbox(NOT_DC);
    node.stay(41, ...named("a copy of a host writes to the witness"));
    assert.deepEqual(node.told(), ["+witness-foreign-record"]);
  });

  test("a node that has restarted learns what was mailed, and sends only the end", () => {
    const [stayed, restarted] = [openMailbox(), openMailbox()];
    stayed.stay(60, ...CLOSED);
    stayed.notes.length = 0;
    stayed.happen('ip1 ringChanged ring=1.4 members="ip1 ip2" reason=joined');
    restarted.happen(...stayed.notes);
    restarted.stay(HOUR, ...CLOSED);
    restarted.stay(60);
    assert.deepEqual(restarted.told(), ["-port-closed"]);
  });
});

suite("a takeover that is withheld", () => {
  const LOST = "ip1 ringChanged ring=1.3 members=ip1 reason=tokenLost silentForMs=1000 peer=ip2";
  const HELD = "ip1 takeoverWithheld peer=ip2 isOver=false reason=witness";
  const OVER = "ip1 takeoverWithheld peer=ip2 isOver=true forMs=1800";
  const rows: readonly (readonly [string, readonly Edit[], readonly string[], number])[] = [
    ["the host that serves does not mail it", [], [HELD, OVER], 0],
    ["the standby does", [PASSIVE], [HELD], 1],
    ["also if it has taken over meanwhile", [], [HELD, OVER, `ip1 ${ended("start", "web")}`], 2],
  ];
  for (const [name, edits, lines, count] of rows) {
    test(name, () => {
      const node = openMailbox();
      node.stay(1, ...edits, alone("tokenLost", "lost"));
      node.happen(LOST, ...lines);
      assert.equal(node.told().filter((code) => code === "takeoverWithheld").length, count);
    });
  }
});

test("lesser news does not hold back the message that many clients fail", () => {
  const node = openMailbox();
  for (let ring = 3; ring < 12; ring++) {
    node.happen(`ip1 ringChanged ring=1.${ring} members=ip1 reason=tokenLost peer=ip2`);
  }
  const part = { kind: "answers", name: "/t2/api", port: 0 } as const;
  node.stay(30, watched(part, { here: "failing" }, "100", "some"));
  assert.ok(node.told().includes("+clients-partly-served"), node.told().join());
});
