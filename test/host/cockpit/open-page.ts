/**
 * The Cockpit page in a real browser, without a pair. `cockpit.js` is a mock that hands each
 * command to the real `lbctl` in this process, whose agent is a mock too.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { chromium, type Page } from "playwright-core";
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import { asObject } from "../../../base/index.ts";
import type { AgentClient } from "../../../ctl/agent-client/connect.ts";
import { QUIET } from "../../lab/pair/cockpit-browser.ts";
import { type Printed, runWithAgent } from "../../support/ctl/run-with-agent.ts";

const FOLDER = join(import.meta.dirname, "../../../cockpit");
const TYPES: Readonly<Record<string, string>> = { html: "text/html", css: "text/css" };

/** `status --follow` never ends, and gets its documents from `showStatus`. */
const COCKPIT = `window.cockpit = {
  permission: () => ({ allowed: true, addEventListener() {} }),
  spawn(words, { err }) {
    let take = null;
    const ran = words.includes("--follow") ? new Promise(() => {}) : window.run(words.slice(1));
    const ended = ran.then((printed) => {
      take?.(err === "out" ? printed.err + printed.out : printed.out);
      if (printed.exitCode === 0) return printed.out;
      throw { message: printed.err, problem: null, exit_status: printed.exitCode };
    });
    const stream = (use) => {
      take = use;
      if (words.includes("--follow")) window.showStatus = use;
      return ended;
    };
    return Object.assign(ended, { stream, close() {} });
  },
};`;

/** The agent's summary of any period. */
const MONTH = JSON.stringify({
  ...{ servedMs: 999_000, outageMs: 1000, unknownMs: 0, plannedMs: 0, partialMs: 0, outages: [] },
  ...{ withoutStandbyMs: 0, outageCount: 0, failedRequests: 0, resetConnections: 0 },
});

/** The open page, and what is behind it. */
export interface MockPair {
  readonly page: Page;
  /** The command lines that the page has started. */
  readonly started: string[];
  /** Answers of the agent, besides its status. */
  agent: Partial<AgentClient>;
  /** Answers a command line in place of `lbctl`; null: `lbctl` does. */
  answer: (line: string) => Promise<Printed> | null;
  /** Makes this the status of the agent, and tells the page. */
  show(status: ClusterStatus, eventsKept?: number): Promise<void>;
}

/** Serves the page on loopback, and starts the browser. */
export async function openPages() {
  const script = buildSync({ entryPoints: [join(FOLDER, "main.ts")], bundle: true, write: false });
  const files = new Map([
    ["/base1/cockpit.js", COCKPIT],
    ["/page/page.js", script.outputFiles[0]?.text],
    ...["index.html", "page.css"].map(
      (name) => [`/page/${name}`, readFileSync(join(FOLDER, "static", name), "utf8")] as const,
    ),
  ]);
  const server = createServer(({ url = "" }, reply) => {
    reply.setHeader("content-type", TYPES[url.split(".").at(-1) ?? ""] ?? "text/javascript");
    reply.end(files.get(url));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `http://127.0.0.1:${asObject(server.address())["port"]}/page/index.html`;
  const executablePath = execFileSync("sh", ["-c", "command -v chromium"]).toString().trim();
  const browser = await chromium.launch({ executablePath, args: QUIET });
  return {
    open: async () => connect(await browser.newPage(), address),
    close: async () => {
      await browser.close();
      server.close();
    },
  };
}

async function connect(page: Page, address: string): Promise<MockPair> {
  const pair: MockPair = {
    ...{ page, started: [], agent: {}, answer: () => null },
    show: async (status, eventsKept = 0) => {
      pair.agent = { ...pair.agent, getStatus: async () => status };
      const { out } = await runWithAgent("status --output-format json", pair.agent);
      const line = `${JSON.stringify({ ...JSON.parse(out), eventsKept })}\n`;
      await page.evaluate(`window.showStatus(${JSON.stringify(line)})`);
    },
  };
  await page.exposeFunction("run", (words: readonly string[]) => {
    const line = words.join(" ");
    pair.started.push(line);
    return pair.answer(line) ?? runWithAgent(words, { query: async () => MONTH, ...pair.agent });
  });
  await page.goto(address);
  return pair;
}
