import { createTransport } from "nodemailer";
import type { NewsLetter } from "../../core/model/index.ts";
import { composeText } from "./compose-text.ts";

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
