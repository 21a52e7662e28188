/** What the Cockpit page makes of the output of `lbctl`. The lab has the page on a live pair. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import type { ClusterStatus, WatchedPath } from "../../../agent/core/model/index.ts";
import { findBarriers } from "../../lab/pair/cockpit-browser.ts";
import { exampleEvents } from "../../support/agent/example-events.ts";
import { EXAMPLE_STATUS, exampleStatus } from "../../support/ctl/example-status.ts";
import type { Printed } from "../../support/ctl/run-with-agent.ts";
import { exampleInput } from "../../support/what-if/example.ts";
import { type MockPair, openPages } from "./open-page.ts";

const PHONE = { width: 360, height: 740 };
const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const MEMBERS = ["192.168.33.131:8080", "192.168.33.132:8080"];
const [ADDRESS, SERVER] = EXAMPLE_STATUS.resources;
assert.ok(ADDRESS !== undefined && SERVER !== undefined);
const VIP = { ...ADDRESS, id: "address", address: "192.0.2.7", nodes: ["ip1"], places: [] };
const WEB = { ...SERVER, id: "server", clone: "server-clone", nodes: ["ip1", "ip2"], places: [] };
const GROUP = { resource: WEB.id, name: "app", members: MEMBERS, count: 2, state: "ok" } as const;

/** ip1 has the virtual IP, and both hosts reach the group `app`. */
function statusOf(more: Partial<ClusterStatus> = {}, ip2: object = {}): ClusterStatus {
  const names = ["ip1", "ip2"];
  const subject = { kind: "members", resource: WEB.id, name: "app", port: 0 } as const;
  const passed = { subject, outcome: "ok", detail: "", isFault: false } as const;
  const ready = { reason: "", checkedAtWallMs: 1, findings: [] };
  return exampleStatus({
    ...{ localNode: "ip1", nowWallMs: Date.now(), resources: [VIP, WEB] },
    nodes: EXAMPLE_STATUS.nodes.map((one, at) => ({ ...one, name: `ip${at + 1}`, ...(at && ip2) })),
    readiness: names.map((node, at) => ({ ...ready, node, state: at ? "ready" : "active" })),
    watched: names.map((node): WatchedPath => ({ ...passed, node })),
    clients: { node: "ip1", level: "served", good: 9, bad: 0, unrecorded: [], backends: [GROUP] },
    ...more,
  });
}

const printed = async (out: string, err = ""): Promise<Printed> => {
  return { exitCode: err === "" ? 0 : 1, out, err };
};

suite("the Cockpit page in a browser", () => {
  let pages: Awaited<ReturnType<typeof openPages>>;
  let pair: MockPair;
  let page: MockPair["page"];

  suiteSetup(async () => {
    pages = await openPages();
  });
  suiteTeardown(() => pages?.close());
  setup(async () => {
    pair = await pages.open();
    ({ page } = pair);
    page.setDefaultTimeout(120_000);
    const input = exampleInput();
    const planned = { cibVersion: "", notes: [], savedOn: [], decisions: [], input };
    pair.agent = { apply: async () => planned };
  });
  teardown(() => page.close());

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const dialog = () => page.getByRole("dialog");
  const picture = async () => `${await page.locator("svg.pair").getAttribute("aria-label")}`;
  const cells = () => page.locator(".watch td").allInnerTexts();

  /** Gives ip1 these events, a second apart. */
  function record(...lines: readonly string[]): void {
    const fromMs = Date.now() - 60_000;
    const events = exampleEvents(...lines.map((line, at) => `${fromMs + 1000 * at} ip1 ${line}`));
    const listEvents = async (node: string) => ({
      events: node === "ip1" ? events : [],
      hasMore: false,
    });
    pair.agent = { ...pair.agent, listEvents };
  }

  const drill = (scenario: string, result: string) => [
    `drillBegun drill=${scenario} scenario=${scenario} node=ip2 promisedMs=0`,
    `drillEnded drill=${scenario} scenario=${scenario} ${result}`,
  ];
  const DRILLS = [
    ...drill("switchover", "outageMs=300"),
    ...drill("agent-killed", 'problem="it could not start"'),
    ...drill("heartbeat-cut", 'outageMs=0 problem="it was ended by the operator"'),
  ];

  for (const [node, expected] of [
    ["ip1", [`▲\u00a0down: app/${MEMBERS[1]}`, "● works"]],
    ["ip2", ["● works", `▲\u00a0down: app/${MEMBERS[1]}`]],
  ] as const) {
    test(`a backend that is down for ${node} is named with that host`, async () => {
      const downBackends = [{ node, resource: WEB.id, name: `app/${MEMBERS[1]}` }];
      await pair.show(statusOf({ downBackends }));
      assert.deepEqual(await cells(), expected);
      assert.match(await picture(), new RegExp(`app: partly down, ${MEMBERS[1]} for ${node}$`));
    });
  }

  test("the backends of a stopped server are not said to work", async () => {
    await pair.show(statusOf({ resources: [VIP, { ...WEB, nodes: [] }] }));
    assert.deepEqual(await cells(), Array(2).fill("○\u00a0not in use: server is stopped"));
    assert.match(await picture(), /Backends of app: not in use/);
  });

  test("a drill that was refused or ended early is in the table, and not in the plot", async () => {
    record(...DRILLS);
    await pair.show(statusOf());
    await page.getByText("As a table").click();
    const marks = await page.locator("svg.outages g.drill title").allTextContents();
    assert.match(marks.join("\n"), /^[^\n]*switchover on ip2: 0\.3 s[^\n]*$/);
    await page.getByRole("row", { name: /agent-killed ip2 it could not start$/ }).waitFor();
    await page.getByRole("row", { name: /heartbeat-cut ip2 ended early/ }).waitFor();
    await page.getByText("drill heartbeat-cut ended early: it was ended by the operator").waitFor();
  });

  test("a restart that no other host can cover has a red button with its reason", async () => {
    const resources = [VIP, { ...WEB, nodes: ["ip1"] }];
    await pair.show(statusOf({ resources }, { state: "standby", isStandby: true }));
    await button("Restart server…").click();
    assert.match(`${await button("Restart server").getAttribute("class")}`, /grave/);
    assert.deepEqual(await dialog().getByRole("alert").allInnerTexts(), [
      "Warning: clients are without service during the restart on ip1, because ip2 is in standby",
    ]);
  });

  test("Cockpit's dark style holds after a reload on a light system", async () => {
    await page.emulateMedia({ colorScheme: "light" });
    await page.evaluate('localStorage.setItem("shell:style", "dark")');
    await page.reload();
    assert.equal(await page.locator("html").getAttribute("data-theme"), "dark");
  });

  test("a refused plan says that nothing was changed", async () => {
    pair.answer = (line) => (line.includes("rollback") ? printed("", "Add --force.") : null);
    await pair.show(statusOf());
    await button("Roll server's configuration back…").click();
    await button("Close").waitFor();
    const text = `${await dialog().textContent()}`;
    assert.match(text, /Nothing was changed\.Add --force\..*terminal/s);
    assert.doesNotMatch(text, /failed/);
  });

  test("while a host is offline, a rollback is offered without it", async () => {
    pair.answer = (line) => (line.includes("rollback") ? printed("the plan") : null);
    await pair.show(statusOf({}, { state: "OFFLINE", isOnline: false }));
    await button("Roll server's configuration back, without ip2…").click();
    await dialog().getByText("the plan").waitFor();
    assert.ok(pair.started.includes("resource rollback server --alone --full --plan"));
  });

  for (const width of [PHONE.width, 720, 1120]) {
    test(`in ${width} pixels no table scrolls sideways, and no address is cut`, async () => {
      const address = "2001:db8:1234:5678:9abc:def0:1234:5678";
      record(...DRILLS);
      await page.setViewportSize({ ...PHONE, width });
      await pair.show(statusOf({ resources: [{ ...VIP, address }, WEB] }));
      await page.getByText("As a table").click();
      const table = await page.getByRole("table").last().boundingBox();
      const card = await page.getByRole("region", { name: /^How long/ }).boundingBox();
      assert.ok(table && card && table.x + table.width <= card.x + card.width);
      const texts = await page.locator("svg.pair text").allTextContents();
      assert.ok(texts.includes(address), texts.join("|"));
      assert.doesNotMatch(texts.join("|"), /…/);
      assert.deepEqual(await findBarriers(page, AXE), []);
    });
  }

  test("the result of a long rollback is in view", async () => {
    const plan = "a changed line\n".repeat(100);
    pair.answer = (line) =>
      line.includes("rollback") ? printed(line.includes("--plan") ? plan : `${plan}result`) : null;
    await page.setViewportSize(PHONE);
    await pair.show(statusOf());
    await button("Roll server's configuration back…").click();
    await button("Roll server's configuration back").click();
    await dialog().getByText("Done.").waitFor();
    const lastLineAt = await page.evaluate<number>(`{
      const range = document.createRange();
      range.selectNodeContents(document.querySelector("dialog pre"));
      range.getBoundingClientRect().bottom;
    }`);
    const box = await dialog().locator("pre").boundingBox();
    assert.ok(box && lastLineAt > box.y && lastLineAt <= box.y + box.height, `at ${lastLineAt}`);
  });

  test("a new event starts one process, and the timeline says that it is being read", async () => {
    const status = statusOf({ certificates: ["/etc/site.pem"] });
    const expiry = 'lb_cluster_certificate_expiry_timestamp_seconds{file="/etc/site.pem"} 1';
    pair.answer = (line) => (line === "metrics" ? printed(expiry) : null);
    await pair.show(status, 1);
    await page.getByText("No drills or outages").waitFor();
    await page.getByText("valid until").waitFor();
    await page.getByText("Clients were served 99.9 % of the time.").waitFor();
    pair.started.length = 0;
    let release = (): void => {};
    const held = new Promise<void>((resolve) => {
      release = resolve;
    });
    const listEvents = () => held.then(() => ({ events: [], hasMore: false }));
    pair.agent = { ...pair.agent, listEvents };
    await pair.show({ ...status, cibVersion: "0.14.0" }, 2);
    await page.getByText("Updating…").waitFor();
    release();
    await page.getByText("Updating…").waitFor({ state: "detached" });
    assert.deepEqual(pair.started, ["timeline --output-format json"]);
  });
});
