/** Hands a mail to a relay. */
import { createTransport } from "nodemailer";
import { codeOf } from "../../../base/index.ts";
import type { NewsLetter } from "../../core/model/index.ts";
import { composeText } from "./compose-text.ts";
import { findMailName } from "./mail-name.ts";

/** The port on which the connection is encrypted from its beginning. */
const SMTPS_PORT = 465;
/** nodemailer's codes for a failed TLS handshake. A lost connection has the second too. */
const TLS_FAILURES: readonly string[] = ["ETLS", "ESOCKET"];
/** nodemailer's code for a refused sender or recipient. The relay has not got the text then. */
const ENVELOPE_REFUSED = "EENVELOPE";

/** Sends a mail; returns the answer of the server, and rejects when it does not take the mail. */
export async function sendMail(letter: NewsLetter): Promise<string> {
  const { server = "localhost:25" } = letter.options;
  const { hostname, port } = new URL(`smtp://${server}`);
  const relay = { host: hostname.replace(/^\[|\]$/g, ""), port: Number(port || 25) };
  const name = await findMailName(relay.host);
  let refusal: unknown;
  for (const from of listSenders(letter, name)) {
    try {
      return await sendFrom(from, letter, { ...relay, name });
    } catch (error) {
      // Postfix objects to a sender only at `RCPT TO`, so a refusal there may be about either.
      if (codeOf(error) !== ENVELOPE_REFUSED) throw error;
      refusal = error;
    }
  }
  throw refusal;
}

/**
 * The senders to try, in order. Only the first server's refusal is heard, and a later one may
 * insist on a full name (RFC 5321, section 2.3.5), so that comes before the node's. Some providers
 * take mail only from the address that has logged in. The recipient's domain is the last resort.
 */
export function listSenders(letter: NewsLetter, mailName: string): readonly string[] {
  const { from, user = "" } = letter.options;
  if (from !== undefined) return [from];
  const ofRecipient = letter.to.slice(letter.to.lastIndexOf("@") + 1);
  const domains = [mailName, letter.node, ofRecipient].filter((each) => !each.startsWith("["));
  const own = [...new Set(domains)].map((domain) => `lb-cluster@${domain}`);
  return /^[^\s@]+@[^\s@]+$/.test(user) ? [user, ...own] : own;
}

interface Relay {
  readonly host: string;
  readonly port: number;
  /** The name of this host in `EHLO`. */
  readonly name: string;
}

async function sendFrom(from: string, letter: NewsLetter, relay: Relay): Promise<string> {
  const { user, password = "" } = letter.options;
  const { title, text } = composeText(letter);
  const headers = { "Auto-Submitted": "auto-generated" };
  const secure = relay.port === SMTPS_PORT;
  const send = async (encryption: object): Promise<string> => {
    const transport = createTransport({ ...relay, secure, ...encryption });
    const sent = await transport.sendMail({ from, to: letter.to, subject: title, text, headers });
    return sent.response;
  };
  // A password goes only to a server that proves who it is.
  if (user !== undefined) return send({ requireTLS: true, auth: { user, pass: password } });
  // Without a password, encryption is opportunistic, as among mail servers: any certificate is
  // accepted, and a relay whose TLS does not work gets the mail in plain text.
  try {
    return await send({ opportunisticTLS: true, tls: { rejectUnauthorized: false } });
  } catch (error) {
    if (secure || !TLS_FAILURES.includes(codeOf(error))) throw error;
    return send({ ignoreTLS: true });
  }
}
