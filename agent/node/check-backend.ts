/** Checks once whether a backend is fit for clients, also while its server does not. */
import type { BackendCheck, ListedGroups } from "../../base/index.ts";
import { showHostPort } from "../../linux/host-checks/index.ts";
import { askSocket, explainPage, fetchPage } from "../../linux/web-checks/index.ts";
import type { CheckedBackend, ReportedBackend } from "../core/model/index.ts";

const CHECK_MAX_MS = 5000;
const GOOD_STATUSES = Array.from({ length: 200 }, (_, at) => 200 + at);

type Request = BackendCheck & { readonly kind: "request" };
type Verdict = Omit<CheckedBackend, "resource" | "name">;

/** `given`: the operator's path, URL or `port`. Without it the server's own check counts. */
export async function checkBackend(
  backend: ReportedBackend,
  listed: ListedGroups | null,
  given: string | undefined,
): Promise<Verdict> {
  const own = listed?.checks?.get(backend.name);
  if (given === "port" || (given === undefined && own === undefined)) return connect(backend);
  if (given !== undefined) {
    return send(backend, requestFor(given, listed?.withTls?.has(backend.name) ?? false), "path");
  }
  if (own?.kind === "request") return send(backend, own, "server");
  const isDown = backend.health === "down" && backend.isChecked === true;
  if (own?.kind === "running" && backend.mode !== null) {
    return { ...verdictOf("server", isDown ? "its health check fails" : null), lagMs: own.lagMs };
  }
  if (backend.isChecked) return verdictOf("server", isDown ? "its health check fails" : null);
  if (own?.kind === "resting" && backend.mode === "ready") {
    return verdictOf("server", "its first health check has not ended");
  }
  const problem =
    own?.kind === "resting"
      ? `its health check rests, and "${own.setting}" cannot be repeated`
      : "the result of its health check cannot be read";
  return { ...verdictOf("server", problem), result: "impossible" };
}

/** A URL gives the scheme and the `Host` header. The request still goes to the backend. */
function requestFor(given: string, isTls: boolean): Request {
  const url = given.startsWith("/") ? null : new URL(given);
  return {
    ...{ kind: "request", method: "GET", text: null },
    ...{ statuses: GOOD_STATUSES, shownStatuses: "2xx or 3xx" },
    path: url === null ? given : `${url.pathname}${url.search}`,
    headers: url === null ? {} : { host: url.host },
    isTls: url === null ? isTls : url.protocol === "https:",
  };
}

async function send(backend: ReportedBackend, request: Request, by: Verdict["by"]) {
  const { method, path, isTls, host = backend.ip ?? backend.host, port = backend.port } = request;
  if (port === 0) {
    const problem = "it has no TCP port of its own for a request";
    return { ...verdictOf(by, problem), result: "impossible" } as const;
  }
  const url = new URL(`${isTls ? "https" : "http"}://${showHostPort(host, port)}${path}`);
  const { host: name = backend.address, ...headers } = request.headers;
  const page = await fetchPage(url, { timeoutMs: CHECK_MAX_MS, method, host: name, headers });
  const ranges = request.statuses.map((status) => [status, status] as const);
  const expected = {
    statuses: { ranges, shown: request.shownStatuses || "any" },
    text: request.text === null ? null : new RegExp(request.text),
  };
  return verdictOf(by, explainPage(url, page, expected));
}

async function connect({ host, ip = host, port }: ReportedBackend): Promise<Verdict> {
  if (port === 0 && !host.startsWith("/")) {
    return { ...verdictOf("port", "it has no port of its own"), result: "impossible" };
  }
  const place = port === 0 ? { path: host } : { host: ip, port };
  const answer = await askSocket(place, { timeoutMs: CHECK_MAX_MS, until: "connected" });
  return verdictOf("port", answer.kind === "failed" ? answer.reason : null);
}

function verdictOf(by: Verdict["by"], problem: string | null): Verdict {
  return { result: problem === null ? "passed" : "failed", by, problem: problem ?? "", lagMs: 0 };
}
