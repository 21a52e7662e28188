/**
 * Questions for an address outside the interface's subnets. A datagram to it would go to a gateway
 * or nowhere, and the silence that follows would prove nothing.
 */
import { isIPv6 } from "node:net";
import { runCommand } from "../child-process.ts";
import { isDone } from "../contract.ts";

const SILENCES = 3;
const ROUND_MIN_MS = 25;
const ROUND_MAX_MS = 2000;
const COMMAND_TIMEOUT_MS = 5000;
/** Interfaces on which nobody can answer. */
const NO_LINK = /is down|not ARPable|not available|No such device/;

/**
 * Asks from 0.0.0.0: with `rp_filter` the holder would ignore a sender from another network.
 * Resolves to its MAC, or null. Rejects when no question goes out.
 */
export async function askByArping(ip: string, nic: string, waitMs: number): Promise<string | null> {
  let roundMs = Math.max(ROUND_MIN_MS, Math.ceil(waitMs / SILENCES));
  for (let silences = 0; silences < SILENCES; ) {
    if (roundMs > ROUND_MAX_MS) throw new Error(`arping -I ${nic}: no question was sent`);
    // Its own limit counts whole seconds.
    const words = ["-s", "INT", String(roundMs / 1000), "arping", "-D", "-I", nic, ip];
    const options = { timeoutMs: COMMAND_TIMEOUT_MS, environment: { LC_ALL: "C" } };
    const result = await runCommand("timeout", words, options);
    const said = result.kind === "exited" ? result.stdout + result.stderr : "";
    const mac = /reply from \S+ \[([0-9a-f:]+)\]/i.exec(said)?.[1];
    if (mac !== undefined || NO_LINK.test(said)) return mac?.toLowerCase() ?? null;
    // On a busy host it may be ended before it has asked.
    if (/^Sent [1-9]/m.test(said)) silences += 1;
    else roundMs *= 2;
  }
  return null;
}

/** Makes the kernel ask the link. False: a route leads there, so a datagram does it. */
export async function solicit(ip: string, nic: string): Promise<boolean> {
  const run = (...words: string[]) => runCommand("ip", words, { timeoutMs: COMMAND_TIMEOUT_MS });
  if (isIPv6(ip) && isDone(await run("neigh", "replace", ip, "dev", nic, "use"))) return true;
  const route = await run("route", "get", ip);
  if (isDone(route) && !/ via /.test(route.stdout) && route.stdout.includes(` dev ${nic} `)) {
    return false;
  }
  const needed = isIPv6(ip) ? "a newer iproute2" : "arping";
  throw new Error(`cannot ask who has it on ${nic}: expected ${needed}, or a route to it`);
}
