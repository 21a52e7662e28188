import querystring from "node:querystring";
import type { NewsLetter } from "../../core/model/index.ts";
import { composeText } from "./compose-text.ts";

const ANSWER_MAX_CHARACTERS = 200;

/** Posts JSON; returns the answer, and rejects when the receiver does not take it. */
export async function postWebhook(letter: NewsLetter): Promise<string> {
  const { cluster, node, news, joined, options, to } = letter;
  const events = news.map(({ atWallMs, ...rest }) => {
    return { at: new Date(atWallMs).toISOString(), ...rest };
  });
  const { secret, header = "Authorization" } = options;
  const { address, login } = withoutLogin(to);
  const answer = await fetch(address, {
    method: "POST",
    headers: {
      "Content-Type": "application/json",
      ...login,
      ...(secret === undefined ? {} : { [header]: secret }),
    },
    body: JSON.stringify({ cluster, node, ...composeText(letter), events, joined }),
    // The target of a redirect must not get the secret.
    redirect: "manual",
  });
  const text = `answered ${answer.status} ${answer.statusText}`.trimEnd();
  if (answer.ok) return text;
  const body = (await answer.text()).slice(0, ANSWER_MAX_CHARACTERS);
  throw new Error(body === "" ? text : `${text}: ${body}`);
}

/**
 * The address of a webhook without user and password, and the header that has them: `fetch` refuses
 * an address that holds them.
 */
export function withoutLogin(to: string): {
  readonly address: URL;
  readonly login: Readonly<Record<string, string>>;
} {
  const address = new URL(to);
  const { username, password } = address;
  if (username === "" && password === "") return { address, login: {} };
  address.username = "";
  address.password = "";
  // Unlike `decodeURIComponent`, this keeps a percent sign that begins no escape.
  const words = querystring.unescape(`${username}:${password}`);
  const basic = Buffer.from(words).toString("base64");
  return { address, login: { Authorization: `Basic ${basic}` } };
}
