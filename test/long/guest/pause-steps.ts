/**
 * A real pause of a virtual machine, by QEMU's `stop` and `cont`. Unlike in the lab, the kernel and
 * its clock stand still too, and the frames wait for the guest. The pair has the profile `guest`.
 */
import assert from "node:assert/strict";
import { Agent } from "node:http";
import { monotonicMs, pause } from "../../lab/clock.ts";
import { VIRTUAL_IP } from "../../lab/guide-commands.ts";
import { askName } from "../systemd/ask-name.ts";
import { type Guest, LIMIT_MS } from "./guest.ts";
import { type Step, type, until } from "./guest-pair.ts";
import type { TwoGuests } from "./join-steps.ts";

/** By the clocks of the guests. The standby takes over in it, and no connection may be lost. */
const PAUSE_MS = 2300;
/** Half of them send a request during the pause, and the others stay silent until afterwards. */
const CONNECTIONS = 10;
const SITE = `server {
  listen 80;
  keepalive_timeout 900;
  location / { return 200 $hostname; }
}
`;

export const PAUSE_STEPS: readonly Step<TwoGuests>[] = [
  ["init and join make a pair with the profile guest", makePair],
  ["ip2 takes over from a paused ip1, which keeps its open connections", pauseActive],
  ["the status says what became of them", readRecord],
];

async function makePair({ peer, guest }: TwoGuests): Promise<string> {
  await Promise.all([peer, guest].map((one) => type(one, "ip route add default via 192.168.33.1")));
  await type(peer, "cat >/etc/nginx/sites-available/default; systemctl enable --now nginx", SITE);
  const words = `--peer ${guest.address} --server nginx --profile guest --yes`;
  const secret = /^lbc\w+:\S+$/m.exec(await type(peer, `lbctl init ${VIRTUAL_IP} ${words}`))?.[0];
  assert.match(await type(guest, "lbctl join - --yes", `${secret}\n`), /ip2 is ready/);
  return "ip1 serves";
}

async function pauseActive({ peer, guest }: TwoGuests): Promise<string> {
  const slowness = await measureSlowness(peer);
  // This machine's clock is not slowed, so its probes of a silent connection would give up early.
  const options = { keepAlive: true, keepAliveMsecs: LIMIT_MS };
  const clients = Array.from({ length: CONNECTIONS }, () => new Agent(options));
  const askAll = (some: readonly Agent[]) => Promise.all(some.map((agent) => ask(agent)));
  assert.deepEqual(new Set(await askAll(clients)), new Set(["ip1"]));
  await peer.control("stop");
  const stoppedAt = monotonicMs();
  // A failure is looked at after the pause.
  const waiting = Promise.allSettled([askAll(clients.slice(CONNECTIONS / 2))]);
  const isTakenOver = async () => (await ask(false, 500).catch(() => "")) === "ip2";
  const takeover = until("ip2 serves", isTakenOver, 100);
  await pause(PAUSE_MS * slowness);
  await peer.control("cont");
  const resumedAt = monotonicMs();
  const takenAt = await takeover;
  assert.ok(takenAt < resumedAt, "ip2 has not taken over during the pause");
  const [waited] = await waiting;
  if (waited.status === "rejected") throw waited.reason;
  // A client that had to connect again would be answered by ip2.
  assert.deepEqual(new Set([...waited.value, ...(await askAll(clients))]), new Set(["ip1"]));
  assert.equal(await ask(false), "ip2");
  await until("ip1 drains", async () => /drain/.test(await type(guest, "lbctl status || true")));
  for (const client of clients) client.destroy();
  const after = (at: number) => `${((at - stoppedAt) / slowness / 1000).toFixed(2)} s`;
  const times = `takeover after ${after(takenAt)} of a pause of ${after(resumedAt)}`;
  return `${times}, by clocks that are ${slowness.toFixed(1)} times slower`;
}

async function readRecord({ guest }: TwoGuests): Promise<string> {
  let status = "";
  await until("ip2 serves, and ip1 is ready again", async () => {
    status = await type(guest, "lbctl status || true");
    return /^Serving on ip2 .*ip1 is ready/m.test(status) && status.includes("Last interruption");
  });
  const line = /^Last interruption.*/m.exec(status)?.[0] ?? "";
  assert.match(line, /open connections were kept/);
  assert.doesNotMatch(line, /crashed/);
  return line;
}

function ask(agent: Agent | false, limitMs = LIMIT_MS): Promise<string> {
  return askName(VIRTUAL_IP, agent, limitMs);
}

/** The kernel is only told a rate, so the real one is measured. */
async function measureSlowness(guest: Guest): Promise<number> {
  const read = async () => {
    const upMs = 1000 * Number.parseFloat(await guest.must(["cat", "/proc/uptime"]));
    return { upMs, at: monotonicMs() };
  };
  const first = await read();
  await pause(30_000);
  const last = await read();
  return (last.at - first.at) / (last.upMs - first.upMs);
}
