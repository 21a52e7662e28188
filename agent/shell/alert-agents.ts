/** The built-in alert agents: a mail, and a webhook. */
import querystring from "node:querystring";
import { createTransport } from "nodemailer";
import type { News, NewsLetter } from "../core/model/index.ts";
import { renderLocalTime } from "./clock.ts";

/** News that names no node, or names it itself. */
const OF_CLIENTS = ["outage", "clientsUnserved"];

export interface MessageText {
  readonly title: string;
  readonly text: string;
}

/** Says what happened, since when, and what to type. Times are those of this host. */
function composeText({ cluster, node, news, joined }: NewsLetter): MessageText {
  // Clients matter most: that they are not served, or for how long they were not.
  const main = news.findLast(({ code }) => OF_CLIENTS.includes(code)) ?? news[0];
  const lines = news.map((each) => `${renderLocalTime(each.atWallMs)}  ${sentenceOf(each)}`);
  const more =
    joined === 0 ? [] : [`${joined} earlier messages were left out: there were too many.`];
  return {
    title: `${cluster}: ${main === undefined ? "no news" : sentenceOf(main)}`,
    text: [
      ...lines,
      ...more,
      "",
      `To see the current state, run on ${node}:`,
      "",
      "  lbctl status",
      "  lbctl timeline --since 1h",
      "",
    ].join("\n"),
  };
}

function sentenceOf({ node, code, text }: News): string {
  return OF_CLIENTS.includes(code) ? text : `${node}: ${text}`;
}

/** The port on which the connection is encrypted from its beginning. */
const SMTPS_PORT = 465;

/** Sends a mail; returns the answer of the server, and rejects when it does not take the mail. */
export async function sendMail(letter: NewsLetter): Promise<string> {
  const { server = "localhost:25", user, password = "" } = letter.options;
  const { from = `lb-cluster@${letter.node}` } = letter.options;
  const { hostname, port } = new URL(`smtp://${server}`);
  const transport = createTransport({
    host: hostname.replace(/^\[|\]$/g, ""),
    port: Number(port || 25),
    secure: Number(port) === SMTPS_PORT,
    // A password goes only to a server that proves who it is. Without a password, encryption is
    // opportunistic and any certificate is accepted, as among mail servers.
    ...(user === undefined
      ? { tls: { rejectUnauthorized: false } }
      : { requireTLS: true, auth: { user, pass: password } }),
  });
  const { title, text } = composeText(letter);
  const headers = { "Auto-Submitted": "auto-generated" };
  const { response } = await transport.sendMail({
    from,
    to: letter.to,
    subject: title,
    text,
    headers,
  });
  return response;
}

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
