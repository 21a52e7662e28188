/** A pair on a network without a shared segment, and what its tests share. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type Host, warmCommands } from "../index.ts";
import { type NetworkLab, type NetworkName, openNetworkLab } from "../networks/index.ts";
import { must, type Pair, statusOf, untilStatus, untilTrue } from "./pair.ts";

export interface NetworkPair extends Pair {
  readonly network: NetworkLab;
}

/** Makes the hosts and the network; no cluster yet. */
export async function openNetworkPair(name: NetworkName): Promise<NetworkPair> {
  const network = await openNetworkLab(name);
  const [first, second] = network.hosts;
  return { network, lab: network.lab, first, second };
}

/** Runs a server on both hosts, and the network's address on one. */
export async function serve({ network, first }: NetworkPair): Promise<void> {
  for (const line of warmCommands("apache")) await must(first, network.adapt(line));
}

/** Waits until the client behind the router is served, by this host if one is given. */
export async function untilReached({ network }: NetworkPair, host?: Host): Promise<Host> {
  let name = "";
  await untilTrue(`the client is served by ${host?.name ?? "a host"}`, async () => {
    const { stdout } = await network.client.run("curl", ["-sm1", network.layout.address]);
    name = stdout.trim();
    return host === undefined ? name !== "" : name === host.name;
  });
  return network.host(name);
}

/** Waits until the standby is ready, nothing is under way, and no path has trouble. */
export function untilCalm(host: Host) {
  return untilStatus(host, "the standby is ready", ({ readiness, pending, findings }) => {
    const isWell = findings.every(({ code }) => !code.startsWith("path-"));
    return isWell && pending.length === 0 && readiness.some(({ state }) => state === "ready");
  });
}

/** The failures that the status calls NOT COVERED. */
export async function listUncovered(host: Host): Promise<readonly string[]> {
  const { coverage = [] } = await statusOf(host);
  return coverage.filter(({ isCovered }) => !isCovered).map(({ failure }) => failure);
}

/** A drain moves new clients at once, and lets a connection of the old host finish there. */
export async function checkDrain(pair: NetworkPair, source: Host): Promise<void> {
  const { client, layout } = pair.network;
  const request = String.raw`printf 'GET / HTTP/1.0\r\n' >&3; echo begun; read -r
    printf '\r\n' >&3`;
  const script = `exec 3<>/dev/tcp/${layout.address}/80; ${request}; tail -n 1 <&3`;
  const slow = client.spawn("bash", ["--norc", "-c", script], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  const said: string[] = [];
  slow.stdout?.on("data", (text: Buffer) => said.push(text.toString().trim()));
  await untilTrue("the request has begun", () => said.length > 0);
  const drained = must(source, `lbctl node standby ${source.name} --drain 2m`);
  await untilStatus(source, "the connection is waited for", ({ findings }) =>
    findings.some(({ code, text }) => code === "stepped-aside" && /left: [1-9]/.test(text)),
  );
  await untilReached(pair, pair.lab.peerOf(source));
  slow.stdin?.end("\n");
  await Promise.all([once(slow, "close"), drained]);
  assert.deepEqual(said, ["begun", source.name]);
  await must(source, `lbctl node unstandby ${source.name}`);
}
