/**
 * Takes the picture of the README from a real pair. As root, after `npm run build`:
 * `node --import=tsx test/lab/pair/cockpit-picture.ts`
 */

import { formTenantPair, openTenants, TENANT_ADDRESSES } from "../incurable/tenants.ts";
import { VIRTUAL_IP } from "../index.ts";
import { CockpitServer, openBrowser } from "./cockpit-browser.ts";
import { holds, openPair, PATIENCE_MS } from "./pair.ts";

const pair = await openPair({ clientAddresses: TENANT_ADDRESSES });
try {
  const site = await openTenants(pair.lab);
  await formTenantPair(pair, "apache");
  await site.sendEvery(100);
  const passive = (await holds(pair.first)) ? pair.second : pair.first;
  const browser = await openBrowser(pair.lab, passive);
  const server = new CockpitServer(passive, { port: 9090, user: "root" });
  try {
    const page = await browser.newPage({ viewport: { width: 1000, height: 900 } });

    await page.goto(await server.address());
    page.setDefaultTimeout(3 * PATIENCE_MS);
    const plot = page.getByRole("img", { name: /^Answers of the last/ });
    await plot.waitFor();
    await page.getByRole("img", { name: /ready to take over/ }).waitFor();
    await page.getByRole("img", { name: VIRTUAL_IP }).waitFor();
    await page.getByRole("img", { name: /Backends of t3: works/ }).waitFor();
    const box = await page.locator("section", { has: plot }).boundingBox();
    if (box === null) throw new Error("the page does not show the clients");
    const clip = { x: 0, y: 0, width: 1000, height: Math.ceil(box.y + box.height) + 12 };
    await page.screenshot({ path: "docs/cockpit.png", clip, fullPage: true });
  } finally {
    site.close();
    await browser.close();
    server.close();
  }
} finally {
  await pair.lab.close();
}
