/** Clients for the table of servers. Each gives the release that it got, or else the fault. */
import { Resolver } from "node:dns/promises";
import { createServer, get, type IncomingMessage, type Server } from "node:http";
import { get as getSecurely } from "node:https";
import { connect } from "node:net";
import { SITE } from "./other-servers.ts";

export type Client = (host: string) => Promise<string>;

const PATIENCE_MS = 30_000;
/** The backends of servers that only pass connections on. Each is one release. */
export const BACKENDS = { one: "192.168.33.1:8091", two: "192.168.33.1:8092" };
/** The addresses that name servers give for the site. */
export const RECORDS = { one: "10.0.0.1", two: "10.0.0.2" };
export const PAGE = "backend\n";

export function startBackends(): readonly Server[] {
  return Object.entries(BACKENDS).map(([release, place]) => {
    const [host, port] = place.split(":");
    return createServer({ keepAliveTimeout: 0 }, (_request, response) => {
      response.writeHead(200, { "x-release": release, "cache-control": "no-store" }).end(PAGE);
    }).listen(Number(port), host);
  });
}

export function byHttp(port: number, path = "/"): Client {
  return (host) =>
    new Promise((resolve) => {
      const signal = AbortSignal.timeout(PATIENCE_MS);
      const options = { host, port, path, headers: { host: SITE }, agent: false, signal };
      const read = async (response: IncomingMessage): Promise<void> => {
        const body = await response.toArray().then((parts) => parts.join(""), String);
        const { statusCode, headers } = response;
        resolve(body === PAGE ? String(headers["x-release"]) : `status ${statusCode}`);
      };
      const request =
        port === 443
          ? getSecurely({ ...options, rejectUnauthorized: false }, read)
          : get(options, read);
      request.on("error", ({ message }) => resolve(message));
    });
}

/** By UDP, and with a second try, as resolvers do. */
export const byDns: Client = (host) => {
  const resolver = new Resolver({ timeout: 1000, tries: 3 });
  resolver.setServers([host]);
  return resolver.resolve4(SITE).then((found) => releaseIn(found.join(), RECORDS), String);
};

/** No PostgreSQL runs behind pgbouncer, so its own console tells where it would send clients. */
export const byPostgres: Client = async (host) => {
  const framed = (text: string): Buffer => {
    const bytes = Buffer.from(`\0\0\0\0${text}`);
    bytes.writeInt32BE(bytes.length);
    return bytes;
  };
  const socket = connect({ host, port: 6432, signal: AbortSignal.timeout(PATIENCE_MS) });
  socket.write(framed("\0\x03\0\0user\0shop\0database\0pgbouncer\0\0"));
  let said = "";
  try {
    for await (const part of socket) {
      const wasReady = said.includes("Z\0\0\0\x05");
      said += part;
      if (said.includes("SHOW\0")) break;
      if (!wasReady && said.includes("Z\0\0\0\x05"))
        socket.write(Buffer.concat([Buffer.from("Q"), framed("SHOW DATABASES\0")]));
    }
    return releaseIn(said, { one: "shop_one", two: "shop_two" });
  } catch (error) {
    return String(error);
  }
};

function releaseIn(text: string, signs: Readonly<Record<string, string>>): string {
  return Object.keys(signs).find((one) => text.includes(signs[one] ?? "")) ?? JSON.stringify(text);
}
