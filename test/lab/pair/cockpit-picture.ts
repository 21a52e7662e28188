/**
 * Takes the picture of the README from a real pair. As root, after `npm run build`:
 * `node --import=tsx test/lab/pair/cockpit-picture.ts`
 */

import { warmCommands } from "../index.ts";
import { CockpitServer, openBrowser } from "./cockpit-browser.ts";
import { formPair, holds, must, openPair, PATIENCE_MS, untilQuiet } from "./pair.ts";

const pair = await openPair();
try {
  await formPair(pair);
  for (const line of warmCommands("apache")) await must(pair.first, line);
  await untilQuiet(pair);
  const passive = (await holds(pair.first)) ? pair.second : pair.first;
  const browser = await openBrowser(pair.lab, passive);
  const server = new CockpitServer(passive, { port: 9090, user: "root" });
  try {
    const page = await browser.newPage({ viewport: { width: 1000, height: 900 } });
    page.setDefaultTimeout(PATIENCE_MS);
    await page.goto(await server.address());
    const hosts = page.getByRole("img", { name: /ready to take over/ });
    const box = await hosts.boundingBox();
    if (box === null) throw new Error("the page does not show the hosts");
    const clip = { x: 0, y: 0, width: 1000, height: Math.ceil(box.y + box.height) + 12 };
    await page.screenshot({ path: "docs/cockpit.png", clip, fullPage: true });
  } finally {
    await browser.close();
    server.close();
  }
} finally {
  await pair.lab.close();
}
