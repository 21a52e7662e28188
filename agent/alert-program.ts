/**
 * The built-in alert agents, as a program that lb-agent runs for each message: a slow mail server
 * delays nothing, and no other process has to load the mail client.
 */
import { readFileSync } from "node:fs";
import { messageOf, visibleLine } from "../base/index.ts";
import type { NewsLetter } from "./core/model/index.ts";
import { postWebhook, sendMail } from "./shell/alert-agents/index.ts";

const AGENTS: ReadonlyMap<string | undefined, (letter: NewsLetter) => Promise<string>> = new Map([
  ["mail", sendMail],
  ["webhook", postWebhook],
]);

const STANDARD_INPUT = 0;

async function main(): Promise<void> {
  const send = AGENTS.get(process.argv[2]);
  if (send === undefined) throw new Error("usage: lb-alert mail|webhook, with JSON on its input");
  const letter: NewsLetter = JSON.parse(readFileSync(STANDARD_INPUT, "utf8"));
  process.stdout.write(`${visibleLine(await send(letter))}\n`);
}

main().catch((error: unknown) => {
  // A connection to a name with several addresses fails with one error for each, and no message.
  const cause = error instanceof AggregateError ? error.errors[0] : error;
  process.stderr.write(`${visibleLine(messageOf(cause))}\n`);
  process.exitCode = 1;
});
