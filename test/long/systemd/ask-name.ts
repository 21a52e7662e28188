/** A client of a site whose page is the name of its host. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type Agent, get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";

/** The name of the host that answers at an address. `agent` false: on a new connection. */
export async function askName(host: string, agent: Agent | false, limitMs: number) {
  const request = get({ host, agent, signal: AbortSignal.timeout(limitMs) });
  const [answer]: IncomingMessage[] = await once(request, "response");
  return text(answer ?? assert.fail("no answer"));
}
