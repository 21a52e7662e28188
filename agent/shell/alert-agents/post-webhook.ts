/** Posts news to a webhook, directly or through an HTTP proxy. */
import querystring from "node:querystring";
import type { NewsLetter } from "../../core/model/index.ts";
import { composeText } from "./compose-text.ts";
import { type Post, post } from "./post.ts";

/** Posts JSON; returns the answer, and rejects when the receiver does not take it. */
export async function postWebhook(letter: NewsLetter): Promise<string> {
  const { cluster, node, news, joined, options, to } = letter;
  const events = news.map(({ atWallMs, title: _, ...rest }) => {
    return { at: new Date(atWallMs).toISOString(), ...rest };
  });
  const { secret, header = "Authorization", proxy } = options;
  const { address, login } = withoutLogin(to);
  const headers = {
    "Content-Type": "application/json",
    // Some firewalls in front of chat services refuse a request that names no program.
    "User-Agent": "lb-cluster",
    Accept: "*/*",
    ...login,
    ...(secret === undefined ? {} : { [header]: secret }),
  };
  const body = JSON.stringify({ cluster, node, ...composeText(letter), events, joined });
  const answer = await post({ address, headers, body, ...proxyOf(proxy) });
  const text = `answered ${answer.status} ${answer.statusText}`.trimEnd();
  if (answer.status >= 200 && answer.status < 300) return text;
  throw new Error(answer.body === "" ? text : `${text}: ${answer.body}`);
}

function proxyOf(option: string | undefined): Pick<Post, "proxy"> {
  if (option === undefined) return {};
  const { address, login } = withoutLogin(option, "Proxy-Authorization");
  return { proxy: { address, headers: login } };
}

/** An address without its user and password, and the header that has them. */
export function withoutLogin(
  to: string,
  header = "Authorization",
): { readonly address: URL; readonly login: Readonly<Record<string, string>> } {
  const address = new URL(to);
  const { username, password } = address;
  if (username === "" && password === "") return { address, login: {} };
  address.username = "";
  address.password = "";
  // Unlike `decodeURIComponent`, this keeps a percent sign that begins no escape.
  const words = querystring.unescape(`${username}:${password}`);
  const basic = Buffer.from(words).toString("base64");
  return { address, login: { [header]: `Basic ${basic}` } };
}
