import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Browser, Page } from "playwright-core";
import type { Host } from "../index.ts";
import { CockpitServer, findBarriers, msSinceEvent, openBrowser } from "./cockpit-browser.ts";
import {
  formGuidePair,
  must,
  openPair,
  PATIENCE_MS,
  type Pair,
  run,
  statusOf,
  untilQuiet,
  untilServing,
  untilStatus,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const PHONE = { width: 360, height: 740 };

suite("pair: the page in Cockpit", function () {
  this.timeout(400_000);
  let pair: Pair;
  let active: Host;
  /** The host whose Cockpit is open: drills are measured from it. */
  let passive: Host;
  let browser: Browser;
  let page: Page;
  const servers: CockpitServer[] = [];

  suiteSetup(async () => {
    pair = await openPair();
    await formGuidePair(pair);
    active = await untilServing(pair);
    passive = pair.lab.peerOf(active);
    await untilReady();
    browser = await openBrowser(pair.lab, passive);
    page = await browser.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await browser?.close();
    for (const server of servers) server.close();
    await pair?.lab.close();
  });

  function untilReady() {
    return untilStatus(passive, "the passive node is ready", ({ readiness, localNode }) =>
      readiness.some(({ node, state }) => node === localNode && state === "ready"),
    );
  }

  function serve(port: number, user: string): Promise<string> {
    const server = new CockpitServer(passive, { port, user });
    servers.push(server);
    return server.address();
  }

  /** The picture as a screen reader tells it. */
  const picture = (said: RegExp) => page.getByRole("img", { name: said });
  const button = (name: string) => page.getByRole("button", { name });
  const dialog = () => page.getByRole("dialog");
  const dialogSays = (text: string | RegExp) => dialog().getByText(text).waitFor();

  test("shows the pair, and each change without being asked", async () => {
    await page.goto(await serve(9090, "root"));
    await picture(new RegExp(`${passive.name}: online, ready to take over`)).waitFor();
    await picture(/virtual_ip \(192\.168\.33\.20\)/).waitFor();
    const startedAt = performance.now();
    await page.reload();
    await picture(new RegExp(`Clients reach ${active.name}\\.`)).waitFor();
    const pictureMs = performance.now() - startedAt;
    await must(active, "lbctl property set maintenance-mode=true");
    await page.getByText("maintenance-mode is on").first().waitFor();
    const changeMs = await msSinceEvent(active, "cibCommitted");
    await must(active, "lbctl property set maintenance-mode=false");
    console.log(
      `  cockpit: picture after ${Math.round(pictureMs)} ms, change after ${changeMs} ms`,
    );
  });

  test("texts of people stay texts", async () => {
    const value = '<img src="x" onerror="alert(1)">';
    await must(active, `lbctl node attribute ${active.name} 'note=${value}'`);
    await page.getByText(`note=${value}`).first().waitFor();
    assert.equal(await page.locator("img").count(), 0);
  });

  test("a command shows its plan first, and again if that has changed", async () => {
    const name = `Put ${active.name} into standby`;
    await button(`${name}…`).press("Enter");
    await dialogSays(new RegExp(`moves virtual_ip from ${active.name} to ${passive.name}`));
    await must(active, "lbctl property set maintenance-mode=true");
    await dialog().getByRole("button", { name }).press("Enter");
    await dialogSays(/The pair has changed in the meantime/);
    await dialogSays(/nothing would be stopped, started or moved/);
    await page.keyboard.press("Escape");
    await dialog().waitFor({ state: "detached" });
    assert.equal(await page.locator(":focus").textContent(), `${name}…`);
    await must(active, "lbctl property set maintenance-mode=false");
    assert.ok((await statusOf(active)).nodes.every(({ isStandby }) => !isStandby));
  });

  test("shows what the watch sees, and reloads the server", async () => {
    await page
      .getByRole("row", { name: /on port 80 .*works/ })
      .first()
      .waitFor();
    await button("Reload webserver…").click();
    await dialog().getByRole("button", { name: "Reload webserver" }).click();
    await dialogSays(`Reloaded webserver on ${active.name}`);
    await button("Close").click();
  });

  test("what lbctl refuses is told in its own words", async () => {
    const taker = await must(
      passive,
      `node -e 'require("net").createServer().listen(80, () => console.log(process.pid))' \
         >/tmp/pid &
       while ! grep . /tmp/pid; do sleep 0.1; done`,
    );
    // A warning that appears only after the first plan would make the page ask again.
    await run(passive, "lbctl resource check");
    const name = `Put ${active.name} into standby`;
    await button(`${name}…`).click();
    await dialog().getByRole("button", { name }).click();
    await dialogSays(/^Error: resource "webserver": cannot start on .*: port 80: taken by node/);
    await button("Close").click();
    await must(passive, `kill ${taker}`);
  });

  test("a drill runs from its plan to its figures, and stands in the plot", async () => {
    await must(passive, "lbctl resource check");
    await untilReady();
    await button("Try a planned move…").click();
    await dialogSays(/Clients will be without service for at most/);
    await dialog().getByRole("button", { name: "Try a planned move" }).click();
    await dialogSays(/lost requests/);
    await button("Close").click();
    await page.getByText("As a table").click();
    await page.getByRole("cell", { name: "switchover" }).waitFor();
  });

  test("a command is carried out, and the picture follows", async () => {
    await untilQuiet(pair);
    const name = `Put ${active.name} into standby`;
    await button(`${name}…`).click();
    await dialog().getByRole("button", { name }).click();
    await dialogSays("Done.");
    await button("Close").click();
    await picture(
      new RegExp(`Clients reach ${passive.name}\\..*${active.name}: standby`),
    ).waitFor();
  });

  test("has no barriers for people who see little, or nothing, and fits on a phone", async () => {
    const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
    assert.deepEqual(await findBarriers(page, readFileSync(axe, "utf8")), []);
    await page.setViewportSize(PHONE);
    await page.waitForFunction(`document.documentElement.scrollWidth === ${PHONE.width}`);
  });

  test("says that the agent is gone, and goes on when it is back", async () => {
    await must(passive, "lbctl cluster stop");
    await page
      .getByRole("alert")
      .getByText(/No answer; showing the state as of/)
      .waitFor();
    await must(passive, "lbctl cluster start");
    await page.getByRole("alert").waitFor({ state: "detached" });
  });

  test("shows nothing to a user who may not see the pair, and says what to do", async () => {
    await page.goto(await serve(9091, "nobody"));
    await page
      .getByText(/You do not have permission to view this pair\. Turn on administrative access/)
      .waitFor();
    assert.equal(await picture(/./).count(), 0);
  });
});
