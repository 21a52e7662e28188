/** Digests of what a page delivers, which are the same on two hosts that serve the same site. */

import { hostname } from "node:os";
import type { PageAnswer, ProbedPage } from "../../agent/core/deployment/index.ts";
import { digestText } from "../../base/index.ts";
import { showHostPort } from "../../linux/host-checks/local-addresses.ts";
import { fetchPage } from "../../linux/web-checks/page.ts";

/** The times of files in the folder listings of httpd and nginx. */
const FILE_TIME = /\d{2,4}-\w{2,3}-\d{2,4} \d\d:\d\d/g;
/** A long page is cut at a place that depends on its packets, so only its start counts. */
const COMPARED_CHARACTERS = 100_000;

/** Requests a page at the address `host`. */
export async function digestPage(
  { host, port, speaks, site, path, isCached }: ProbedPage,
  masked: readonly string[],
  timeoutMs: number,
): Promise<PageAnswer> {
  const url = `${speaks}://${showHostPort(host, port)}${path}`;
  if (!URL.canParse(url)) return null;
  const headers = { "user-agent": "lb-cluster-watch" };
  const how = { host: site || "127.0.0.1", timeoutMs, headers, isCached: isCached && site === "" };
  const page = await fetchPage(new URL(url), how);
  if (page.kind === "failed") return page.cause && { outcome: page.cause };
  const { status, certificate, body } = page;
  return {
    ...{ outcome: "ok", status },
    ...(certificate && { certificate: certificate.fingerprint256 }),
    // The server's own error pages have its version, which differs on patch day.
    ...(status < 300 && { body: digestBody(body, masked) }),
    ...(status < 300 && namesThisHost(body) && { namesHost: true }),
  };
}

function namesThisHost(body: string): boolean {
  const [name = ""] = hostname().split(".");
  return new RegExp(`(?<![\\w-])${name.replace(/\W/g, "\\$&")}(?![\\w-])`, "i").test(body);
}

/** `masked` has the names and addresses of the hosts: a page may say which one served it. */
export function digestBody(body: string, masked: readonly string[]): string {
  const words = masked.toSorted((a, b) => b.length - a.length);
  const escaped = words.map((word) => word.replace(/\W/g, "\\$&"));
  const names = new RegExp(`\\b(?:${escaped.join("|")})\\b`, "g");
  return digestText(body.replace(names, "").replace(FILE_TIME, "").slice(0, COMPARED_CHARACTERS));
}
