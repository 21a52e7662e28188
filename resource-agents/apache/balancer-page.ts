/** Requests to httpd's balancer-manager. Only its HTML has the nonces that a change needs. */
import { createHash, randomBytes } from "node:crypto";
import { rm, writeFile } from "node:fs/promises";
import { type BackendMode, messageOf } from "../../base/index.ts";
import { fetchOptions, fetchPage } from "../../linux/web-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { KEY_FILE, KEY_HEADER, type ManagerPlace } from "./balancer-places.ts";
import { parseMember } from "./balancers.ts";

/** Room for about 20,000 backends. */
const PAGE_MAX_BYTES = 16 * 1024 * 1024;
const TITLE = /<h1>Load Balancer Manager for ([^<]{0,300})<\/h1>/;
/** Before 2.4.41, as on RHEL 8, a link stands in single quotes. */
const LINK = /^["'][^"?]*\?b=([^"&]*)&(?:amp;)?w=([^"]*?)&(?:amp;)?nonce=([^"']*)["']>/;
/** The cells of a row, counted from the one after its link. */
const [ROUTE_CELL, REDIRECT_CELL] = [1, 2];
const [FACTOR_CELL, SET_CELL, STATUS_CELL, ELECTED_CELL, BUSY_CELL] = [3, 4, 5, 6, 7];
/** The manager applies `N` before `D`, so `maint` leaves a drain on until `D` holds. */
const FLAGS: Readonly<Record<BackendMode, string>> = {
  ready: "w_status_N=0&w_status_D=0&w_status_S=0",
  drain: "w_status_N=1&w_status_D=0&w_status_S=0",
  maint: "w_status_D=1",
};

/** One backend on the page. */
export interface ManagerRow {
  readonly name: string;
  readonly mode: BackendMode;
  readonly failsChecks: boolean;
  readonly open: number;
  /** The requests that it has got since the last reload. */
  readonly elected: number;
  /** True for a hot standby and a spare. */
  readonly isStandby: boolean;
  /** Its `lbset`. A set is used when all lower ones have failed. */
  readonly set: number;
  /** Its load factor, with two decimals. */
  readonly factor: string;
  /** Its route, and the one to which its sessions are redirected; "": none. */
  readonly route: string;
  readonly redirect: string;
  /** Made at random for each balancer when httpd loads its files. */
  readonly nonce: string;
  /** The fields of a form that name this backend. */
  readonly fields: string;
}

export interface ManagerPage {
  /** Unless `Referer` has this host, the manager ignores a form, and logs an error. */
  readonly serverName: string;
  readonly rows: readonly ManagerRow[];
}

/** `isRefused`: something other than the manager has answered. */
export interface ManagerFailure {
  readonly problem: string;
  readonly isRefused: boolean;
}

/** A change of one backend, by the page that has shown it. */
export interface ManagerOrder {
  readonly row: ManagerRow;
  readonly mode: BackendMode;
}

/**
 * Reads the page. With an order, the page shows the state after it. Every request is a POST, whose
 * answer no setting of mod_cache stores, and which invalidates a copy that is stored already.
 */
export async function askManager(
  context: ResourceAgentContext,
  { url, host, keyFolder }: ManagerPlace,
  { serverName, order }: { serverName: string | undefined; order: ManagerOrder | undefined },
): Promise<ManagerPage | ManagerFailure> {
  const key = randomBytes(24).toString("hex");
  const digest = createHash("sha1").update(key).digest("hex");
  const keyFile = keyFolder === null ? null : `${keyFolder}/${KEY_FILE}${digest}`;
  const failure = (why: string, isRefused = false) => ({
    problem: `the balancer-manager at ${url.href} ${why}`,
    isRefused,
  });
  try {
    if (keyFile !== null) await writeFile(keyFile, "", { flag: "wx", mode: 0o600 });
    const page = await fetchPage(url, {
      ...fetchOptions(context),
      host,
      bytesMax: PAGE_MAX_BYTES,
      headers: {
        ...(keyFile !== null && { [KEY_HEADER]: key }),
        "content-type": "application/x-www-form-urlencoded",
        referer: `${url.protocol}//${serverName ? bracketed(serverName) : (host ?? url.host)}/`,
      },
      form: order === undefined ? "" : formOf(order),
    });
    if (page.kind === "failed")
      return failure(`does not answer: ${page.reason}`, page.cause === "cut");
    const found = page.status === 200 ? parseManager(page.body) : null;
    return found ?? failure(`is not shown: the answer is ${page.status}`, true);
  } catch (error) {
    return failure(`gets no key: ${messageOf(error)}`);
  } finally {
    if (keyFile !== null) await rm(keyFile, { force: true }).catch(() => {});
  }
}

/**
 * Sticky requests put a draining backend into debt, and it would get no new client until that is
 * paid. Setting a load factor clears the accounts. The added digit keeps httpd from rounding down.
 */
function formOf({ row, mode }: ManagerOrder): string {
  const clears = mode === "ready" && /^\d+\.\d\d$/.test(row.factor);
  return `${row.fields}&${FLAGS[mode]}${clears ? `&w_lf=${row.factor}1` : ""}`;
}

/** Null: it is another page, or it was cut. */
export function parseManager(html: string): ManagerPage | null {
  const serverName = TITLE.exec(html)?.[1];
  if (serverName === undefined || !html.trimEnd().endsWith("</html>")) return null;
  const rows = html.split("<tr>\n<td><a href=").flatMap((text): readonly ManagerRow[] => {
    const [, balancer, worker = "", nonce = ""] = LINK.exec(text.slice(0, 2000)) ?? [];
    if (balancer === undefined) return [];
    const cells = text.split("</td>", BUSY_CELL + 1).map((cell) => cell.replace("<td>", ""));
    const flags = cells[STATUS_CELL]?.split(" ") ?? [];
    const isOut = flags.includes("Dis") || flags.includes("Stop");
    const url = worker.replace(/%([0-9a-f]{2})/gi, (_, hex) =>
      String.fromCharCode(Number(`0x${hex}`)),
    );
    return [
      {
        name: parseMember(balancer.toLowerCase(), url).name,
        mode: isOut ? "maint" : flags.includes("Drn") ? "drain" : "ready",
        failsChecks: flags.includes("HcFl"),
        open: Number(cells[BUSY_CELL]) || 0,
        elected: Number(cells[ELECTED_CELL]) || 0,
        isStandby: flags.includes("Stby") || flags.includes("Spar"),
        set: Number(cells[SET_CELL]) || 0,
        factor: cells[FACTOR_CELL] ?? "",
        route: cells[ROUTE_CELL] ?? "",
        redirect: cells[REDIRECT_CELL] ?? "",
        nonce,
        fields: `b=${balancer}&w=${worker.replaceAll("&", "%26")}&nonce=${nonce}`,
      },
    ];
  });
  return { serverName, rows };
}

function bracketed(name: string): string {
  return name.includes(":") && !name.startsWith("[") ? `[${name}]` : name;
}
