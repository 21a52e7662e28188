/**
 * An upgrade with both hosts stopped, from the releases whose state no `released-*.test.ts` opens:
 * agents of this release start on it, and the pair serves.
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { setup, suite, teardown, test } from "mocha";
import { withoutNumber } from "../../../agent/core/model/index.ts";
import { KEPT } from "../../quick/released/stored-state.ts";
import { VIRTUAL_IP } from "../index.ts";
import { Etcd } from "./etcd.ts";
import { holds, must, openPair, type Pair, startBoth, untilStatus, untilTrue } from "./pair.ts";

/** The client also plays the backends and the target of pings that the stored files name. */
const CLIENTS = ["1", "17", "31", "32"].map((last) => `192.168.33.${last}/24`);
const BACKEND = 'http.createServer((_, answer) => answer.end("app")).listen(8080)';
/** Other pairs share this machine's /srv. */
const EMPTY = "mount -t tmpfs -o mode=755 none /srv; mkdir -p /var/log/nginx /run/haproxy";
/** Git keeps neither owners nor modes. */
const PERMISSIONS = `chmod 400 /etc/lb-cluster/authkey; chmod go= /var/lib/lb-cluster/*
  find /etc/lb-cluster -name '*.sh' -exec chmod +x {} +`;

interface StoredPair {
  readonly release: string;
  readonly path: string;
  readonly answer: RegExp;
  /** The resources that have to run. Fence devices do not: nothing plays their IPMI. */
  readonly running: readonly string[];
  readonly hasWitness?: true;
}

const STORED: readonly StoredPair[] = [
  {
    release: "0.1.0",
    path: "/",
    answer: /^ip[12]$/,
    running: ["virtual_ip", "webserver", "dummy1", "dummy2", "dummy3", "ping1"],
  },
  {
    release: "0.1.0-75a1bef8",
    path: "/",
    answer: /^ip[12]$/,
    running: ["virtual_ip", "virtual_ip6", "webserver", "dummy1", "dummy2", "stateful", "ping1"],
    hasWitness: true,
  },
  { release: "0.3.0", path: "/", answer: /^app$/, running: ["virtual_ip", "webserver"] },
  // Its witness was down when it was stored, and stays down.
  { release: "0.4.0", path: "/app/", answer: /^app$/, running: ["virtual_ip", "webserver"] },
];

suite("pair: what the early releases stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  let backend: ChildProcess | undefined;
  let etcd: Etcd | undefined;

  async function install({ release, hasWitness }: StoredPair): Promise<void> {
    for (const host of pair.lab.hosts) {
      const state = `${KEPT}/${release}/state/${host.name}`;
      const copy = `for to in etc srv var/lib; do
          if [ -d ${state}/$to ]; then cp -r ${state}/$to/* /$to/; fi
        done`;
      await must(host, `set -e; ${EMPTY}; ${copy}; ${PERMISSIONS}`);
    }
    if (!hasWitness) return;
    etcd = new Etcd(pair.lab);
    await etcd.open();
    for (const host of pair.lab.hosts) await etcd.introduce(host);
  }

  setup(async () => {
    pair = await openPair({ clientAddresses: CLIENTS, secondLink: true });
    backend = pair.lab.client.spawn(process.execPath, ["-e", BACKEND]);
    await must(pair.first, "until curl -s http://192.168.33.31:8080/; do sleep 0.1; done");
  });
  teardown(async () => {
    backend?.kill();
    await etcd?.stop();
    await pair?.lab.close();
  });

  for (const stored of STORED) {
    test(`${stored.release}: its resources run, and one host serves`, async () => {
      await install(stored);
      await startBoth(pair);
      for (const host of pair.lab.hosts) {
        await untilStatus(host, `${stored.running.join(", ")} run`, ({ resources, pending }) => {
          const placed = resources.filter(({ nodes }) => nodes.length > 0);
          const ids = placed.map(({ id }) => withoutNumber(id));
          return pending.length === 0 && stored.running.every((id) => ids.includes(id));
        });
      }
      const ask = ["-sf", "--max-time", "2", `http://${VIRTUAL_IP}${stored.path}`];
      await untilTrue("the client is served", async () =>
        stored.answer.test((await pair.lab.client.run("curl", ask)).stdout.trim()),
      );
      const holders = await Promise.all(pair.lab.hosts.map((host) => holds(host)));
      assert.deepEqual(holders.toSorted(), [false, true]);
    });
  }
});
