/** Backends and steady clients for the tests of the service watch, all on the lab's client. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import type { Request } from "../../support/rating/judge-rating.ts";
import { killGroup, VIRTUAL_IP } from "../index.ts";
import { collectRequests, NOTE_REQUEST } from "../watch/requests.ts";
import { type Pair, untilTrue } from "./pair.ts";

/** The lab's client is also the gateway of both hosts, and their backends run there. */
export const GATEWAY = "192.168.33.1";
/** Clients come from an address behind that gateway. */
export const FAR_CLIENT = "10.1.0.2";
export const CLIENT_ADDRESSES = [`${GATEWAY}/24`, `${FAR_CLIENT}/32`];
export const FIREWALL =
  "add table inet site; add chain inet site input { type filter hook input priority 0; }";

/** Port 8080 names the host that asks, and takes 0.4 s for `/report`. Port 3306 is a database. */
const SITE = `${NOTE_REQUEST}
  const [http, net] = [require("node:http"), require("node:net")];
  const names = { "192.168.33.18": "ip1", "192.168.33.19": "ip2" };
  const answer = (request, response) => response.end(names[request.socket.remoteAddress]);
  net
    .createServer((socket) => (console.log("database"), socket.destroy()))
    .listen(3306, "${GATEWAY}");
  http
    .createServer((request, response) =>
      setTimeout(answer, request.url === "/report" ? 400 : 0, request, response))
    .listen(8080, "${GATEWAY}", () => console.log("begun"));
  const ask = (path, onEnd) => {
    const from = { agent: false, localAddress: "${FAR_CLIENT}" };
    const signal = AbortSignal.timeout(path === "/" ? 2000 : 30000);
    const url = "http://${VIRTUAL_IP}" + path;
    http
      .get(url, { ...from, signal }, (one) => onEnd(one.resume().statusCode))
      .on("error", () => onEnd(0));
  };
  const visit = (note = noteRequest()) =>
    ask("/", (status) => (note(status === 200), console.log(String(status))));
  setInterval(visit, 100);
  const user = (left) =>
    left > 0 && ask("/report", (status) => (console.log("report " + status), user(left - 1)));
  process.stdin.on("data", () => Array.from({ length: 48 }, () => user(5)));
`;

export interface Site {
  /** Those for the front page. */
  readonly requests: readonly Request[];
  /** How often a line has been said: a status, `report` and a status, or `database`. */
  readonly count: (line: string) => number;
  /** Waits for so many more such lines. */
  readonly untilMore: (line: string, count: number) => Promise<void>;
  /** 48 users ask for a slow page, five times each. */
  readonly peak: () => void;
  readonly close: () => void;
}

export async function openSite({ lab }: Pair): Promise<Site> {
  const child = lab.client.spawn("node", ["-e", SITE]);
  const counts = new Map<string, number>();
  const count = (line: string): number => counts.get(line) ?? 0;
  const lines = createInterface({ input: child.stdout ?? assert.fail("no output") });
  lines.on("line", (line) => counts.set(line, count(line) + 1));
  const requests = collectRequests(lines);
  await once(lines, "line");
  return {
    requests,
    count,
    untilMore: (line, more) => {
      const wanted = count(line) + more;
      return untilTrue(`${more} times ${line}`, () => count(line) >= wanted);
    },
    peak: () => void child.stdin?.write("\n"),
    close: () => killGroup(child),
  };
}

export function codesOf({ findings }: ClusterStatus): readonly string[] {
  return findings.map(({ code }) => code);
}

export function isReady({ readiness }: ClusterStatus): boolean {
  return readiness.some(({ state }) => state === "ready");
}
