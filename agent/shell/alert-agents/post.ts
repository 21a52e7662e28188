/** One HTTP POST. `fetch` is not used, because that of Node.js 20 cannot use a proxy. */
import { once } from "node:events";
import http, { type ClientRequest, type IncomingMessage } from "node:http";
import https from "node:https";
import { isIP, type Socket } from "node:net";
import { connect } from "node:tls";

const BODY_MAX_CHARACTERS = 200;

interface Target {
  readonly address: URL;
  readonly headers: Readonly<Record<string, string>>;
}

export interface Post extends Target {
  readonly body: string;
  readonly proxy?: Target;
}

export interface Answer {
  readonly status: number;
  readonly statusText: string;
  /** The beginning of the body of a refusal. */
  readonly body: string;
}

/** Follows no redirect, because its target must not get the headers, which may hold a secret. */
export async function post(sent: Post): Promise<Answer> {
  const request = await open(sent);
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request.on("response", resolve).on("error", reject).end(sent.body);
  });
  const { statusCode: status = 0, statusMessage: statusText = "" } = answer;
  const body = status < 300 ? "" : await readBeginning(answer);
  request.destroy();
  return { status, statusText, body };
}

async function open({ address, headers, proxy }: Post): Promise<ClientRequest> {
  const options = { method: "POST", headers };
  if (proxy === undefined) return protocolOf(address).request(address, options);
  if (address.protocol === "http:") {
    // Proxies allow tunnels to port 443 only, and take a plain request with its whole address.
    const path = `${address.origin}${address.pathname}${address.search}`;
    const all = { ...headers, ...proxy.headers, Host: address.host };
    return http.request(proxy.address, { ...options, path, headers: all });
  }
  const socket = await openTunnel(address, proxy);
  const host = address.hostname.replace(/^\[|\]$/g, "");
  const createConnection = () => connect({ socket, host, servername: isIP(host) ? "" : host });
  return https.request(address, { ...options, defaultPort: 443, createConnection });
}

function protocolOf(address: URL): typeof http | typeof https {
  return address.protocol === "http:" ? http : https;
}

async function openTunnel(address: URL, proxy: Target): Promise<Socket> {
  const path = `${address.hostname}:${address.port || 443}`;
  const headers = { ...proxy.headers, Host: path };
  const request = http.request(proxy.address, { method: "CONNECT", path, headers }).end();
  const [answer, socket] = await once(request, "connect");
  if (answer.statusCode === 200) return socket;
  socket.destroy();
  throw new Error(
    `proxy ${proxy.address.host} answered ${answer.statusCode} ${answer.statusMessage}`,
  );
}

async function readBeginning(answer: IncomingMessage): Promise<string> {
  let text = "";
  for await (const part of answer.setEncoding("utf8")) {
    text += part;
    if (text.length >= BODY_MAX_CHARACTERS) break;
  }
  return text.slice(0, BODY_MAX_CHARACTERS);
}
