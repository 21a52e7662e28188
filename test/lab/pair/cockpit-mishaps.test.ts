// The page in Cockpit, where an operator's hand slips or the pair changes under it.
import assert from "node:assert/strict";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import type { Browser, Page } from "playwright-core";
import { warmCommands } from "../guide-commands.ts";
import type { Host } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { CockpitServer, openBrowser } from "./cockpit-browser.ts";
import { supervise } from "./mock-supervisor.ts";
import {
  agentPid,
  formPair,
  holds,
  must,
  openPair,
  PATIENCE_MS,
  type Pair,
  run,
  statusOf,
  untilQuiet,
  untilStatus,
  untilTrue,
} from "./pair.ts";

const NGINX = "/etc/nginx/nginx.conf";
const PASSWORD = "a-word-for-the-lab";

suite("pair: mishaps on the page in Cockpit", function () {
  this.timeout(400_000);
  let pair: Pair;
  let active: Host;
  /** The host whose Cockpit is open. */
  let passive: Host;
  let browser: Browser;
  let page: Page;
  const servers: CockpitServer[] = [];

  suiteSetup(async () => {
    pair = await openPair();
    // With this profile, a cut of the heartbeat lasts long enough to be ended by hand.
    await formPair(pair, "ip1 ip2 --profile vm");
    for (const line of warmCommands("nginx")) await must(pair.first, line);
    await untilQuiet(pair);
    active = (await holds(pair.first)) ? pair.first : pair.second;
    passive = pair.lab.peerOf(active);
    browser = await openBrowser(pair.lab, passive);
    page = await browser.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    // The page must go by the host's clock.
    await page.clock.setFixedTime(Date.now() - 600_000);
    await page.goto(await serve(9090, "root"));
  });

  setup(untilReady);

  async function untilReady(): Promise<void> {
    await run(passive, "lbctl resource check");
    await untilStatus(passive, "the passive node is ready", ({ readiness, pending }) => {
      const own = readiness.find(({ node }) => node === passive.name);
      return own?.state === "ready" && pending.length === 0;
    });
  }

  teardown(() => page.keyboard.press("Escape"));

  suiteTeardown(async () => {
    await browser?.close();
    for (const server of servers) server.close();
    await pair?.lab.close();
  });

  function serve(port: number, user: string | null): Promise<string> {
    const server = new CockpitServer(passive, { port, user });
    servers.push(server);
    return server.address();
  }

  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const dialog = () => page.getByRole("dialog");
  const dialogSays = (text: string | RegExp) => dialog().getByText(text).waitFor();
  const standbyOf = ({ name }: Host) => `Put ${name} into standby`;
  const isRed = async (name: string) => /grave/.test(`${await button(name).getAttribute("class")}`);

  async function confirm(name: string): Promise<void> {
    await button(`${name}…`).click();
    await button(name).click();
  }

  /** The events of the passive host and its peer, oldest first. */
  async function listEvents(): Promise<readonly { code: string; atWallMs: number }[]> {
    return JSON.parse(await must(passive, "lbctl timeline --output-format json")).events;
  }

  test("Escape, pressed twice during a drill, hides neither it nor its result", async () => {
    await confirm("Try a planned move");
    await dialogSays("Under way…");
    for (const key of ["Escape", "Escape"]) await page.keyboard.press(key);
    await dialogSays(/lost requests/);
    await button("Close").click();
    await button("Try a planned move…").click();
    await dialogSays("This would happen:");
  });

  test("each move is in the timeline once", async () => {
    for (const { name } of [passive, active]) {
      await confirm(`Move virtual_ip to ${name}`);
      await button("Close").click();
    }
    const timeline = page.getByRole("region", { name: "Timeline" });
    await timeline.getByText("the move of virtual_ip is done").nth(1).waitFor();
    assert.equal(await timeline.getByText("lbctl resource move").count(), 2);
  });

  for (const [how, end] of [
    [
      "its button",
      async () => {
        await button("End the drill now").click();
        await dialogSays("The drill was ended");
      },
    ],
    ["leaving the page", () => page.reload()],
  ] as const) {
    test(`${how} ends a cut of the heartbeat`, async () => {
      await confirm("Try cutting the heartbeat");
      const { tokenTimeoutMs } = await untilStatus(passive, "the cut is felt", ({ nodes }) =>
        nodes.some(({ isOnline }) => !isOnline),
      );
      await end();
      await untilStatus(passive, "the hosts meet", ({ nodes }) => nodes.every((n) => n.isOnline));
      const events = await listEvents();
      const timeOf = (wanted: string) => events.findLast(({ code }) => code === wanted)?.atWallMs;
      const cutMs = (timeOf("ringChanged") ?? Infinity) - (timeOf("drillBegun") ?? 0);
      assert.ok(cutMs < 2 * tokenTimeoutMs + 5000, `the whole cut of ${cutMs} ms has passed`);
    });
  }

  test("a move to a host that is not ready has a red warning", async () => {
    await must(passive, `cp ${NGINX} /tmp/good; echo broken >>${NGINX}`);
    try {
      await button(`${standbyOf(active)}…`).click();
      await dialog().getByRole("alert").getByText(`${passive.name} is not ready`).waitFor();
      assert.equal(await isRed(standbyOf(active)), true);
    } finally {
      await must(passive, `cp /tmp/good ${NGINX}`);
    }
  });

  test("so has a command that has come to stop the service; the plot shows that stop", async () => {
    const name = standbyOf(active);
    await button(`${name}…`).click();
    await dialogSays("This would happen:");
    assert.equal(await isRed(name), false);
    await must(passive, `lbctl node standby ${passive.name} --wait`);
    await button(name).click();
    await dialogSays(/^Warning: .*virtual_ip.* will not run anywhere/);
    assert.equal(await isRed(name), true);
    assert.equal(await holds(active), true);
    assert.equal(await page.getByRole("button", { name: /^Move / }).count(), 0);
    await button(name).click();
    await button("Close").click();
    // The button that had opened the dialog has gone.
    assert.equal(await page.locator(".tasks:focus-within").count(), 1);
    await must(active, `lbctl node unstandby ${active.name} --wait`);
    await must(active, `lbctl node unstandby ${passive.name} --wait`);
    await page.getByText("As a table").click();
    await page.getByRole("row", { name: /asked .*virtual_ip.* \d\S* m?s$/ }).waitFor();
    const plot = await page.locator("svg.outages").boundingBox();
    const mark = await page.locator("svg.outages .asked .mark").boundingBox();
    assert.ok(plot && mark && mark.x > plot.x && mark.x < plot.x + plot.width);
  });

  test("a double click gives one command", async () => {
    const name = standbyOf(passive);
    await button(`${name}…`).click();
    const { width = 0 } = (await button(name).boundingBox()) ?? {};
    await button(name).dblclick({ position: { x: width - 10, y: 10 }, delay: 50 });
    await dialogSays("Done.");
    await button("Close").click();
    await must(passive, `lbctl node unstandby ${passive.name} --wait`);
  });

  test("a standby has the time of its command, not that of an earlier standby", async () => {
    for (const order of ["standby", "unstandby"]) {
      for (const { name } of [passive, active])
        await must(passive, `lbctl node ${order} ${name} --wait`);
    }
    // The page shows whole minutes.
    const readMinute = async () => (await must(passive, "date +%H:%M")).trim();
    const earlier = await readMinute();
    await untilTrue("the next minute has begun", async () => (await readMinute()) !== earlier);
    await untilQuiet(pair);
    const name = standbyOf(passive);
    const from = await readMinute();
    try {
      await confirm(name);
      await button("Close").click();
      const heading = page.getByRole("heading", { level: 1 }).getByText(/in standby since/);
      const [, shown = ""] =
        /in standby since (\d\d:\d\d)/.exec(`${await heading.textContent()}`) ?? [];
      assert.ok([from, await readMinute()].includes(shown), `since ${shown}, typed at ${from}`);
    } finally {
      await must(passive, `lbctl node unstandby ${passive.name} --wait`);
    }
  });

  test("a long plan is shown whole, before and after its command", async () => {
    // No rollback goes back behind the first deployment.
    await must(passive, "lbctl resource deploy --yes");
    await must(passive, `seq -f '# remark %g.' 200 >>${NGINX} && lbctl resource deploy --yes`);
    const name = "Roll webserver's configuration back";
    const assertWhole = async () => {
      const text = (await dialog().locator("pre").textContent()) ?? "";
      assert.doesNotMatch(text, /--full/);
      assert.equal(text.match(/-# remark \d+\./g)?.length, 200);
    };
    await button(`${name}…`).click();
    await dialogSays("This would happen:");
    await assertWhole();
    const box = await button(name).boundingBox();
    assert.ok(box && box.y + box.height <= (page.viewportSize()?.height ?? 0), "no button in view");
    await button(name).click();
    await dialogSays("Done.");
    await assertWhole();
  });

  test("a failure that has recovered is listed until it is cleaned up", async () => {
    await must(passive, "kill -KILL $(cat /run/nginx.pid)");
    const failure = page.getByText(`The monitor of webserver has failed on ${passive.name}`);
    await failure.waitFor();
    await untilQuiet(pair);
    await confirm("Clean up webserver");
    await failure.waitFor({ state: "detached" });
    await button("Close").click();
  });

  test("the drill that kills the agent runs to its result", async () => {
    await must(active, "lbctl cluster stop");
    await supervise(active);
    await untilQuiet(pair);
    if (!(await holds(active)))
      await must(passive, `lbctl resource move virtual_ip ${active.name}`);
    await untilReady();
    const pid = agentPid(active);
    await confirm("Try killing lb-agent");
    await dialogSays(/lost requests/);
    assert.notEqual(agentPid(active), pid);
  });

  test("behind Cockpit's login, a reader sees the pair and changes nothing", async () => {
    const programs = "/usr/local/share/lb-cluster";
    await must(
      passive,
      `groupadd --force haclient && useradd --groups haclient --home-dir /tmp nina &&
      echo nina:${PASSWORD} | chpasswd && mkdir ${programs} &&
      cp -r ${repositoryRoot()}/dist ${repositoryRoot()}/bin ${programs} &&
      chmod -R go+rX ${programs} && mount -t tmpfs -o mode=755 programs /usr/local/sbin &&
      ln -s ${programs}/bin/lbctl /usr/local/sbin`,
    );
    await must(passive, "lbctl cluster stop && lbctl cluster start");
    await page.goto(await serve(9091, null));
    await page.getByLabel("User name").fill("nina");
    await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await button("Log in").click();
    await page.getByRole("img", { name: new RegExp(`Clients reach ${active.name}`) }).waitFor();
    await untilTrue("the timeline is read", async () => (await page.locator("time").count()) > 0);
    await confirm(standbyOf(active));
    await dialogSays(/haadmin/);
    assert.ok((await statusOf(active)).nodes.every(({ isStandby }) => !isStandby));
  });
});
