/**
 * Run in a network namespace of its own: opens both kinds of sockets on an address that this host
 * gets later, when another program has the ports. Writes what is told, one line each.
 */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { openUdpLinks } from "../../../agent/shell/heartbeat/index.ts";
import { openTransport } from "../../../agent/shell/message-transport.ts";
import { EXAMPLE_CONFIG } from "./example-start.ts";

const ADDRESS = "192.0.2.7";
const PORT = 5405;
const [local, peer] = [1, 2].map((id) => ({ id, name: `ip${id}`, addresses: [ADDRESS] }));
if (local === undefined || peer === undefined) throw new Error("two nodes are needed");

const occupants = await Promise.all(
  [PORT, PORT + 1].map(async (port) => {
    const socket = createSocket("udp4").bind(port);
    await once(socket, "listening");
    return socket;
  }),
);
const waiting = new Set(["tokens", "messages"]);
const tell = (who: string, what: string): void => {
  process.stdout.write(`${who}: ${what}\n`);
  if (!what.includes("in use by another program")) return;
  waiting.delete(who);
  if (waiting.size > 0) return;
  for (const socket of occupants) socket.close();
  process.stdout.write("both go on\n");
  process.exit(0);
};
const onOpened = (who: string) => () => tell(who, "opened, or waits");
openUdpLinks({
  links: [{ local: ADDRESS, peer: ADDRESS }],
  port: PORT,
  multicastGroup: null,
  onPacket: () => {},
  onOpened: onOpened("tokens"),
  onWarning: (text) => tell("tokens", `warning: ${text}`),
  onFatal: (text) => tell("tokens", `fatal: ${text}`),
});
openTransport({
  config: { ...EXAMPLE_CONFIG, port: PORT },
  local,
  peer,
  authkeys: { authkeyHex: "ab".repeat(32), otherAuthkeyHex: null },
  incarnation: "a1".repeat(8),
  onPacket: () => {},
  relay: () => {},
  onOpened: onOpened("messages"),
  onProblem: (text) => tell("messages", `fatal: ${text}`),
  onWarning: (text) => tell("messages", `warning: ${text}`),
});
setTimeout(() => execFileSync("ip", ["address", "add", `${ADDRESS}/32`, "dev", "lo"]), 100);
