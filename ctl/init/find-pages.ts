/**
 * Finds pages of a server whose configuration cannot be parsed. Each word in its files that looks
 * like a host name is tried on this host, and counts if the server has a page for it.
 */
import { join } from "node:path";
import { connect } from "node:tls";
import { VALUE_LENGTH_MAX } from "../../agent/core/configuration/index.ts";
import { codeOf } from "../../base/index.ts";
import {
  findNamedPaths,
  isInOwnFolder,
  readStatements,
} from "../../resource-agents/external/unit-server/unit-paths.ts";
import {
  type ListeningSocket,
  listFolder,
  showHostPort,
} from "../../resource-agents/host-checks/index.ts";
import { fetchPage } from "../../resource-agents/web-checks/index.ts";

const NAMES_MAX = 40;
const FILES_MAX = 200;
const PORTS_MAX = 8;
const ANSWER_MAX_MS = 2000;
const HOST_NAME = /^(?:[a-z\d][a-z\d-]{0,62}\.){1,8}[a-z]{2,24}$/;
const FILE_NAME = /\.(?:conf|cfg|crt|html?|ini|json|key|log|pem|php|toml|txt|ya?ml)$/;
/** A name that no site has (RFC 2606). */
const NO_SITE = "lb-cluster.invalid";

const NONE: Readonly<Record<"named" | "bare", readonly string[]>> = { named: [], bare: [] };

type Page = Awaited<ReturnType<typeof fetchPage>>;
type Place = Pick<ListeningSocket, "ip" | "port">;

/** URLs for the parameter `pages`. `paths` are the files and folders of the configuration. */
export async function findPages(
  sockets: readonly Place[],
  paths: readonly string[],
  words: readonly string[],
): Promise<readonly string[]> {
  const named = findNamedPaths(readStatements(paths)).filter(isInOwnFolder);
  const inner = [...paths, ...named].flatMap((path) => [
    path,
    ...listFolder(path).map((name) => join(path, name)),
  ]);
  const text = `${readStatements([...new Set(inner)].slice(0, FILES_MAX))} ${words.join(" ")}`;
  const names = [...new Set(text.toLowerCase().split(/[^\w.-]+/))]
    .filter((word) => HOST_NAME.test(word) && !FILE_NAME.test(word))
    .slice(0, NAMES_MAX);
  const places = [...new Map(sockets.map((one) => [one.port, one])).values()].slice(0, PORTS_MAX);
  const found = (await Promise.all(places.map((place) => findPagesAt(place, names)))).flat();
  return found.filter((_url, at) => found.slice(0, at + 1).join(" ").length <= VALUE_LENGTH_MAX);
}

/** Some servers speak both protocols at every port, so that with named sites is preferred. */
async function findPagesAt(place: Place, names: readonly string[]): Promise<readonly string[]> {
  const secure = place.port === 80 ? NONE : await findPagesBy("https", place, names);
  const isSecure = place.port === 443 || secure.named.length > 0;
  const plain = isSecure ? NONE : await findPagesBy("http", place, names);
  const choices = [secure.named, plain.named, plain.bare, secure.bare];
  return choices.find((pages) => pages.length > 0) ?? [];
}

/** The pages of sites, and the one without a name, that a port has in one protocol. */
async function findPagesBy(scheme: "http" | "https", place: Place, names: readonly string[]) {
  const ip = ["::", "0.0.0.0"].includes(place.ip) ? "127.0.0.1" : place.ip;
  const url = new URL(`${scheme}://${showHostPort(ip, place.port)}/`);
  const ask = (host: string | null) => fetchPage(url, { host, timeoutMs: ANSWER_MAX_MS });
  const pageOf = (host: string): string => new URL(`${scheme}://${host}:${place.port}/`).href;
  const bare = await ask(null);
  // Other protocols get no more requests.
  if (bare.kind === "failed" && (scheme === "http" || !(await needsName(ip, place.port)))) {
    return NONE;
  }
  const unknown = await ask(NO_SITE);
  const named: string[] = [];
  for (const name of names) if (isSite(name, await ask(name), unknown)) named.push(pageOf(name));
  // 400 answers a plain request at a port of TLS. Each host may have made its own certificate.
  const isUseful =
    bare.kind === "answered" &&
    bare.status !== 400 &&
    !bare.certificate?.verify(bare.certificate.publicKey);
  return { named, bare: isUseful ? [pageOf("127.0.0.1")] : [] };
}

/** True if the server has a certificate for the name, or answers it unlike an unknown one. */
function isSite(name: string, page: Page, unknown: Page): boolean {
  if (page.kind === "failed" || page.status === 404 || page.status >= 500) return false;
  if (page.certificate) return page.certificate.checkHost(name) !== undefined;
  if (unknown.kind === "failed" || page.status !== unknown.status) return true;
  return page.status < 300 && (page.body === "") !== (unknown.body === "");
}

/** True for a server of TLS that ends a handshake without a name by an alert. */
function needsName(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port, rejectUnauthorized: false, timeout: ANSWER_MAX_MS });
  return new Promise<boolean>((resolve) => {
    socket.on("error", (error) => resolve(/^ERR_SSL_.*(?:ALERT|UNRECOGNIZED)/.test(codeOf(error))));
    for (const event of ["secureConnect", "timeout", "close"])
      socket.on(event, () => resolve(false));
  }).finally(() => socket.destroy());
}
