import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { Browser, Page } from "playwright-core";
import { CockpitServer, findBarriers, openBrowser } from "../pair/cockpit-browser.ts";
import { openPair, PATIENCE_MS, type Pair, untilTrue } from "../pair/pair.ts";
import { formTenantPair, openTenants, TENANT_ADDRESSES, type TenantSite } from "./tenants.ts";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
/** A folder for screenshots. */
const { SHOTS } = process.env;

suite("the page in Cockpit shows what clients get", function () {
  this.timeout(400_000);
  let pair: Pair;
  let site: TenantSite;
  let browser: Browser;
  let server: CockpitServer;
  let page: Page;

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: TENANT_ADDRESSES });
    site = await openTenants(pair.lab);
    await formTenantPair(pair, "nginx");
    await site.sendEvery(200);
    browser = await openBrowser(pair.lab, pair.second);
    server = new CockpitServer(pair.second, { port: 9090, user: "root" });
    page = await browser.newPage();
    page.setDefaultTimeout(PATIENCE_MS);
    await page.goto(await server.address());
    await untilTrue("each tenant has worked", () => site.requests.length > 50);
  });

  suiteTeardown(async () => {
    await browser?.close();
    server?.close();
    site?.close();
    await pair?.lab.close();
  });

  for (const [name, stopped, tone, said] of [
    ["all tenants work", [], "good", /t1: works, 10\.2\.0\.11:8080.*t2: works.*t3: works/],
    ["one fails", ["t2"], "warning", /Some clients.*t2: FAILING, 10\.2\.0\.21:8080.*t1: works/],
    ["all fail", ["t1", "t3"], "bad", /Clients are not served.*t1: FAILING.*t3: FAILING/],
  ] as const) {
    test(`${name}: the first line, the findings and the picture are ${tone}`, async () => {
      await site.setBackends(stopped, "refuse");
      await page.getByRole("img", { name: said }).waitFor();
      await page.locator(`.verdict.${tone}`).waitFor();
      await page.locator(`.watch > p.${tone}`).waitFor();
      if (tone !== "good") {
        await page.locator(`.findings li.${tone}`).first().waitFor();
        await page.locator(`svg .troubled.${tone}`).waitFor();
      }
      for (const width of SHOTS === undefined ? [] : [360, 1280]) {
        await page.setViewportSize({ width, height: 900 });
        await page.waitForFunction(`document.querySelector("svg.pair").clientWidth > ${width / 2}`);
        await page.screenshot({ path: `${SHOTS}/${tone}-${width}.png`, fullPage: true });
      }
      assert.deepEqual(await findBarriers(page, AXE), []);
    });
  }
});
