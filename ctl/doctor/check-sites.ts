/** Checks what clients would get: the same sites from the other host, or from a new address. */
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import {
  compareRequest,
  DEPLOY_SOCKET,
  type DeployNews,
  type DeployRequest,
  type SiteComparison,
} from "../../agent/core/deployment/index.ts";
import type { ClusterStatus, DriftStatus, Finding } from "../../agent/core/model/index.ts";
import { codeOf, findBuiltInServer, groupBy, isWithin, visibleLine } from "../../base/index.ts";
import type { Paths } from "../paths.ts";
import { renderAnswer, renderCause } from "../render/render-deployment.ts";
import { doctorFinding } from "./doctor-finding.ts";
import { withoutOwnCertificates } from "./own-certificates.ts";

const ANSWER_MAX_MS = 300_000;
const UNUSED = { revision: null, checks: [], drainMs: 0, isForced: false, by: "" };
const FILES_SHOWN = 5;
const FILE_STATES = {
  added: "is missing",
  changed: "differs",
  access: "has another owner or mode",
  removed: "is extra",
} as const;

export interface CheckedSites {
  readonly findings: readonly Finding[];
  /** One sentence for each server whose pages were not compared. */
  readonly untried: readonly string[];
}

/**
 * Asks `lb-deploy`, which only root may do. `readDrift` says which host has changed. It is left out
 * while a host is set up, when the one that serves is the source.
 */
export async function checkSites(
  paths: Paths,
  servers: readonly { readonly id: string; readonly name: string }[],
  compares: NonNullable<DeployRequest["compares"]>,
  readDrift?: () => Promise<DriftStatus>,
): Promise<CheckedSites> {
  const findings: Finding[] = [];
  const untried: string[] = [];
  for (const { id, name } of servers) {
    const answer = await askDeployer(paths, compareRequest(id, compares));
    // The certificates of a built-in server are known files, which both hosts get.
    const isOfUnit = typeof answer !== "string" && findBuiltInServer(name) === null;
    const result = isOfUnit ? await withoutOwnCertificates(answer) : answer;
    const start = `The pages of ${id} were not compared.`;
    if (typeof result === "string") untried.push(`${start} ${result}`);
    else {
      const { withheld = [] } = result;
      const drift = await readDrift?.();
      if (withheld.length > 0) untried.push(renderWithheld(result));
      else if (result.pageCount === 0) untried.push(`${start} ${explainUnasked(result)}`);
      findings.push(
        ...listDifferences(
          id,
          drift ? withoutHarmless(result, drift) : result,
          compares === "hosts",
          drift,
        ),
      );
    }
  }
  return { findings, untried };
}

/** Has `lb-deploy` start on the hosts that are online, so that it is ready when it is needed. */
export function wakeDeployer(paths: Paths, servers: readonly { readonly id: string }[]): void {
  for (const { id } of servers) void askDeployer(paths, { kind: "list", resource: id, ...UNUSED });
}

/** The lines with which a command ends. */
export function renderSites({ findings, untried }: CheckedSites): readonly string[] {
  const warnings = findings.flatMap(({ text, fix }) => [`Warning: ${text}`, `  Fix: ${fix}`]);
  return [...warnings, ...untried];
}

/**
 * Has the pages that the hosts produce themselves compared; the status then has the result.
 * Returns one line for each server for which that has failed, and the URLs that differ.
 */
export async function compareOwnPages(
  paths: Paths,
  { resources }: ClusterStatus,
  which: "ownPages" | "differingPages" = "ownPages",
) {
  // HAProxy produces no pages.
  const servers = resources.filter(
    ({ agent, nodes }) =>
      nodes.length > 1 &&
      agent.startsWith("ocf:") &&
      findBuiltInServer(agent)?.hasRuntimeApi === false,
  );
  const untried: string[] = [];
  const urls: string[] = [];
  for (const { id } of servers) {
    const result = await askDeployer(paths, compareRequest(id, which));
    if (typeof result === "string") untried.push(`The pages of ${id} were not compared. ${result}`);
    else urls.push(...result.pages.map(({ url }) => url));
  }
  return { untried, urls };
}

function explainUnasked({ unasked }: SiteComparison): string {
  const { why, side } = unasked ?? { why: "unanswered", side: "" };
  return {
    notRunning: `It does not run on ${side}.`,
    notListening: `It has no listener for all addresses, so it cannot be asked at ${side}.`,
    closed:
      "Each has a login or a rate limit, or may start an action. " +
      "To name a safe path: lbctl property set service-watch-paths=PATH",
    proxied: "It proxies all of them.",
    noPages: "It has none, so its ports are known to be open, but no answer was compared.",
    unanswered: "None could be requested on both sides; it may depend on a virtual IP.",
  }[why];
}

function renderWithheld({ withheld = [], failing = [], sides }: SiteComparison): string {
  const first = failing.length > 0 ? `${failing[0]} (it fails on ${sides[1]})` : withheld[0];
  const more = withheld.length > 1 ? ` and ${withheld.length - 1} more` : "";
  return visibleLine(
    `Not compared, because a failed request could eject backends: ${first}${more}. ` +
      "To name a safe path: lbctl property set service-watch-paths=PATH",
  );
}

function askDeployer({ run }: Paths, request: DeployRequest): Promise<SiteComparison | string> {
  const socket = connect(join(run, DEPLOY_SOCKET)).setTimeout(ANSWER_MAX_MS, () =>
    socket.destroy(),
  );
  socket.write(`${JSON.stringify(request)}\n`);
  const silent = "lb-deploy did not answer.";
  const answer = once(createInterface({ input: socket }), "line").then(([line]) => {
    const news: DeployNews = JSON.parse(line);
    if (news.kind === "compared") return news;
    if (news.kind !== "stopped") return silent;
    return renderCause(news.stop, request.resource);
  });
  return Promise.race([answer, once(socket, "close").then(() => silent)])
    .catch((error: unknown) => (codeOf(error) === "EACCES" ? "That needs root." : silent))
    .finally(() => socket.destroy());
}

/** The host that serves may be the one with the old files, so only drift's advice is given. */
function adviseFrom({ remedies = [] }: DriftStatus, resource: string): string {
  const [only, other] = remedies.filter((one) => one.resource === resource);
  const open = "copy the right files to the other host; lbctl drift shows what differs";
  return (other === undefined && only?.fix) || open;
}

/** Leaves out the files whose differences raise no warning in the status either. */
function withoutHarmless(found: SiteComparison, { listed = [], differences }: DriftStatus) {
  const isIn = (path: string, all: readonly { readonly name: string }[]): boolean =>
    all.some(({ name }) => isWithin(path, name));
  const files = found.files.filter(({ path }) => isIn(path, differences) || !isIn(path, listed));
  return { ...found, files };
}

function listDifferences(
  resource: string,
  found: SiteComparison,
  isPair: boolean,
  drift: DriftStatus | undefined,
): readonly Finding[] {
  const [first, second] = found.sides;
  const deploy = drift
    ? adviseFrom(drift, resource)
    : `on ${first}: lbctl resource deploy ${resource}  # if deploy_include has the file`;
  const groups = groupBy(found.pages, ({ what, cause }) => `${what} ${cause}`);
  const pages = [...groups.values()].flatMap(([page, ...more]) => {
    if (page === undefined) return [];
    const [before, after] = page.values.map(renderAnswer);
    const how =
      page.what === "status"
        ? `gives ${before} on ${first} and ${after} on ${second}`
        : `has another ${page.what} on ${second} than on ${first}`;
    const others = more.length > 0 ? ` (and ${more.length} more)` : "";
    const text = visibleLine(
      `${page.url}${others} ${how}${page.cause && `; likely cause: ${page.cause}`}`,
    );
    const unexplained =
      page.what === "certificate"
        ? "if the server makes its own certificates, copy them: see docs/recipes/any-server.md"
        : `on ${second}: read the server's error log`;
    const ofPair = page.cause === "" ? unexplained : deploy;
    const fix = isPair ? ofPair : `write * for ${first}, then: lbctl resource reload ${resource}`;
    return [doctorFinding("site-differs", { resource, text, fix })];
  });
  if (found.files.length === 0) return pages;
  const named = found.files
    .slice(0, FILES_SHOWN)
    .map(({ path, how }) => `${path} ${FILE_STATES[how]}`);
  const text = visibleLine(
    `on ${second}, ${named.join(", ")}${found.files.length > FILES_SHOWN ? ", and more" : ""}`,
  );
  return [...pages, doctorFinding("content-differs", { resource, text, fix: deploy })];
}
