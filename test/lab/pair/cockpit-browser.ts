/** Cockpit on a host of the lab, and a real browser beside it. */
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Browser, chromium, type Page } from "playwright-core";
import { type Host, killGroup, type Lab } from "../index.ts";
import { repositoryRoot } from "../repository-root.ts";
import { must, run, untilTrue } from "./pair.ts";

/** Where Debian and Enterprise Linux have it; it is on no PATH. */
const SERVERS = ["/usr/lib/cockpit/cockpit-ws", "/usr/libexec/cockpit-ws"];
/** Where Cockpit looks for pages that no package has installed. */
const PAGES = "/usr/local/share/cockpit";
/** Nothing in the lab answers what a browser asks its maker for. */
export const QUIET = [
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** The user of a session that needs no login; null: Cockpit asks for name and password. */
type SessionUser = string | null;

/** Cockpit's web server. One without a login ends some seconds after its last page. */
export class CockpitServer {
  readonly #host: Host;
  readonly #server: ReturnType<Host["spawn"]>;
  readonly #origin: string;
  readonly #hasLogin: boolean;

  constructor(host: Host, { port, user }: { readonly port: number; readonly user: SessionUser }) {
    const program = SERVERS.find(existsSync);
    if (program === undefined) throw new Error("no cockpit-ws here: scripts/setup.sh test");
    this.#host = host;
    this.#origin = `http://127.0.0.1:${port}`;
    this.#hasLogin = user === null;
    // The checkout may lie where root alone can read.
    const install = `mount -t tmpfs -o mode=755 pages ${dirname(PAGES)} && mkdir ${PAGES} &&
      cp -r ${repositoryRoot()}/dist/cockpit ${PAGES}/lb-cluster && chmod -R go+rX ${PAGES}`;
    const listen = `${program} --address=127.0.0.1 --port=${port}`;
    const serve =
      user === null
        ? `${listen} --no-tls`
        : `setpriv --reuid=${user} --regid=$(id -g ${user}) --clear-groups ` +
          `${listen} --local-session=cockpit-bridge`;
    const line = `[ -d ${PAGES}/lb-cluster ] || { ${install}; } && cd / && exec ${serve}`;
    this.#server = host.spawn("sh", ["-c", line]);
  }

  /** The address of the page, once it is served. */
  async address(): Promise<string> {
    const address = `${this.#origin}/cockpit/@localhost/lb-cluster/index.html`;
    await untilTrue("Cockpit has the page", async () => {
      return (
        (await run(this.#host, `curl -fs ${this.#hasLogin ? this.#origin : address}`)).status === 0
      );
    });
    return address;
  }

  close(): void {
    killGroup(this.#server);
  }
}

/** Starts Chromium in the network of a host, so that it reaches what listens there alone. */
export function openBrowser(lab: Lab, host: Host): Promise<Browser> {
  const program = execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
  const executablePath = join(lab.folder, "chromium");
  const enter = `nsenter -t ${host.initPid} -n -- ${program}`;
  writeFileSync(executablePath, `#!/bin/sh\nexec ${enter} "$@"\n`);
  chmodSync(executablePath, 0o755);
  return chromium.launch({ executablePath, args: QUIET });
}

/** Milliseconds from the last event with this code until now. */
export async function msSinceEvent(host: Host, code: string): Promise<number> {
  const now = Date.now();
  const told = await must(host, "lbctl timeline --since 5min --output-format json");
  const events: readonly { code: string; atWallMs: number }[] = JSON.parse(told).events;
  return now - (events.findLast((event) => event.code === code)?.atWallMs ?? 0);
}

/** What a checker of the rules for accessible pages finds, in light and in dark. */
export async function findBarriers(page: Page, axe: string): Promise<readonly string[]> {
  const found: string[] = [];
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    await page.evaluate(axe);
    const { violations } = await page.evaluate<{ violations: readonly Violation[] }>("axe.run()");
    for (const { id, nodes } of violations) {
      found.push(`${colorScheme}: ${id}: ${nodes.map(({ html }) => html).join(" ")}`);
    }
  }
  return found;
}

interface Violation {
  readonly id: string;
  readonly nodes: readonly { readonly html: string }[];
}
