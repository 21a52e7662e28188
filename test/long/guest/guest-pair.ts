/** The pair of a container, ip1, and the guest, ip2. Most is asked of ip1, which is fast. */
import { monotonicMs, pause } from "../../lab/clock.ts";
import { VIRTUAL_IP } from "../../lab/guide-commands.ts";
import type { Machine } from "../systemd/machine.ts";
import { type Guest, LIMIT_MS } from "./guest.ts";

export const TOKEN_MS = 30_000;
const TIMES = "op start timeout=300s op stop timeout=300s op monitor interval=120s timeout=120s";
const RESOURCES = [
  `virtual_ip ocf:heartbeat:IPaddr2 ip=${VIRTUAL_IP} nic=eth0 cidr_netmask=32`,
  "webserver ocf:heartbeat:apache configfile=/etc/apache2/apache2.conf" +
    " statusurl=http://localhost/server-status",
  "proxy ocf:lb:haproxy conffile=/etc/haproxy/lab.cfg",
  "front ocf:heartbeat:nginx configfile=/etc/nginx/lab.conf",
];

export interface GuestPair {
  readonly peer: Machine;
  readonly guest: Guest;
}

/** One thing that is tried; it throws when it is not as promised, and returns what it saw. */
export type Step<Pair = GuestPair> = readonly [
  promise: string,
  run: (pair: Pair) => Promise<string>,
];

/** Runs a command line on a host; throws when it fails. */
export function type(host: Machine | Guest, line: string, input = ""): Promise<string> {
  return host.must(["sh", "-ec", line], { input });
}

/** Builds the cluster by lbctl, with the address and all three servers on ip1. */
export async function foundCluster(pair: GuestPair): Promise<string> {
  const { peer, guest } = pair;
  await type(peer, `lbctl cluster setup webcluster ip1 ip2 --token ${TOKEN_MS}`);
  await type(guest, "lbctl cluster join -", `${await type(peer, "lbctl cluster token")}\n`);
  await Promise.all([peer, guest].map((host) => type(host, "systemctl start lb-agent")));
  await type(peer, "lbctl property set stonith-enabled=false");
  await type(peer, "lbctl resource defaults migration-threshold=1 resource-stickiness=100");
  for (const each of RESOURCES) {
    await type(peer, `lbctl resource create ${each} ${TIMES} --group service`);
  }
  await moveTo(pair, "ip1");
  return "ip1 serves";
}

/** Brings the service to a host, and leaves no constraint and no failure behind. */
export async function moveTo(pair: GuestPair, name: string): Promise<void> {
  await type(
    pair.peer,
    `lbctl resource cleanup; lbctl constraint location service prefers ${name}`,
  );
  await untilServedBy(pair, name);
  await type(pair.peer, `lbctl constraint delete location-service-${name}-INFINITY`);
}

/** Waits until a client gets answers of both servers from this host, and the cluster is stable. */
export async function untilServedBy({ peer }: GuestPair, name: string): Promise<void> {
  const ask = (port: number): Promise<string | null> =>
    fetch(`http://${VIRTUAL_IP}:${port}/`, { signal: AbortSignal.timeout(10_000) }).then(
      (answer) => (answer.ok ? answer.text() : null),
      () => null,
    );
  const isServed = async () => (await ask(80))?.trim() === name && (await ask(8080)) !== null;
  await until(`${name} serves`, isServed);
  await type(peer, "lbctl status wait 600");
}

/** Waits until the predicate holds, and returns the time; throws when it does not. */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  everyMs = 2000,
): Promise<number> {
  const end = monotonicMs() + LIMIT_MS;
  while (!(await holds())) {
    if (monotonicMs() > end) throw new Error(`not within ${LIMIT_MS / 1000} s: ${what}`);
    await pause(everyMs);
  }
  return monotonicMs();
}
