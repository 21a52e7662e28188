// The commands are a stand-in that refuses what a test tells it to. The real kernel is in
// test/host/conformance/drain-record.test.ts.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { DRAIN_RECORD_FILE } from "../../base/index.ts";
import { type NftRunner, SENDERS_TABLE } from "../nft/index.ts";
import { digestOf, readDrainRecord } from "./drain-record.ts";
import { DrainStore } from "./drain-store.ts";
import { type DrainRouting, markFlushed, reconcile } from "./reconcile.ts";
import { tunnelNic } from "./tunnel-link.ts";

const [IP, PEER] = ["192.0.2.10", "198.51.100.2"];
const NIC = tunnelNic(digestOf("vip"));
const FILTER = "inet lb_handover_tunnel";
const OPEN = `link add ${NIC}`;
const CLOSE = `link delete ${NIC}`;

suite("the reconciler of drains", () => {
  let folder = "";
  let store: DrainStore;
  /** Each command that was run, as one line. */
  let commands: string[] = [];

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-reconcile-"));
    store = new DrainStore(folder, assert.fail);
  });
  teardown(() => {
    store.save();
    rmSync(folder, { recursive: true });
  });

  /** Commands that contain `refused` fail. All others succeed, and print nothing. */
  function toolsThatRefuse(refused?: string, onRun = () => {}): NftRunner {
    commands = [];
    const run: NftRunner["run"] = async (program, words, options) => {
      const line = [program, ...words, options?.input ?? ""].join(" ");
      commands.push(line);
      onRun();
      const status = refused !== undefined && line.includes(refused) ? 1 : 0;
      return { kind: "exited", status, stdout: "", stderr: status === 0 ? "" : "refused" };
    };
    return { run, callMaxMs: 1000 };
  }

  const indexOf = (words: string): number => commands.findIndex((line) => line.includes(words));
  const ran = (words: string): boolean => indexOf(words) >= 0;
  const installedIds = () => Object.keys(store.record.installed);

  function wantTunnel(peerIps = [PEER]): void {
    const spec = { kind: "tunnel", nic: NIC, peerIp: PEER } as const;
    store.updateEntry("vip", { tunnel: { spec, ip: IP, table: "", atMs: 0 } });
    store.update({ peerIps });
  }

  /** The stand-in makes no interface, so the tunnel is confirmed by hand. */
  async function openTunnel(nic = NIC): Promise<void> {
    wantTunnel();
    await reconcile(store, toolsThatRefuse());
    const version = String(store.entryOf("vip").tunnel?.atMs);
    const object = { kind: "tunnel", nic, peerIp: PEER } as const;
    store.update({ installed: { ...store.record.installed, [NIC]: { object, version } } });
  }

  test("a tunnel opens after its filters", async () => {
    wantTunnel();
    await reconcile(store, toolsThatRefuse());
    for (const table of [FILTER, SENDERS_TABLE]) {
      assert.ok(ran(table) && indexOf(table) < indexOf(OPEN), table);
    }
  });

  for (const table of [FILTER, SENDERS_TABLE]) {
    test(`a tunnel does not open if ${table} fails`, async () => {
      wantTunnel();
      const { failed } = await reconcile(store, toolsThatRefuse(table));
      assert.ok(!ran(OPEN));
      assert.equal(failed.get(NIC), "nft: refused");
    });

    test(`a tunnel closes if ${table} cannot be restored after a flush`, async () => {
      await openTunnel();
      await markFlushed(store, toolsThatRefuse());
      const { failed } = await reconcile(store, toolsThatRefuse(table));
      assert.ok(ran(CLOSE));
      assert.equal(failed.get(NIC), "nft: refused");
      await reconcile(store, toolsThatRefuse());
      assert.ok(ran(table) && indexOf(table) < indexOf(OPEN));
    });
  }

  test("a tunnel does not open while no sender is known", async () => {
    wantTunnel([]);
    const { failed } = await reconcile(store, toolsThatRefuse());
    assert.deepEqual([ran(OPEN), failed.has(NIC)], [false, true]);
  });

  test("a tunnel stays if its filters are restored after a flush", async () => {
    await openTunnel();
    await markFlushed(store, toolsThatRefuse());
    await reconcile(store, toolsThatRefuse());
    assert.deepEqual([ran(FILTER), ran(SENDERS_TABLE), ran(CLOSE)], [true, true, false]);
  });

  test("a tunnel stays if an update of its senders fails, because the old ones hold", async () => {
    await openTunnel();
    store.update({ peerIps: [PEER, "198.51.100.3"] });
    const { failed } = await reconcile(store, toolsThatRefuse(SENDERS_TABLE));
    assert.deepEqual([ran(CLOSE), [...failed.keys()]], [false, [SENDERS_TABLE]]);
  });

  test("a tunnel closes before its filters go, and nothing is left", async () => {
    await openTunnel();
    store.updateEntry("vip", { tunnel: undefined });
    await reconcile(store, toolsThatRefuse());
    assert.deepEqual([indexOf(CLOSE), ran(FILTER), ran(SENDERS_TABLE)], [0, true, true]);
    assert.deepEqual(installedIds(), []);
  });

  test("the filters stay while their tunnel cannot be removed", async () => {
    // Only an interface that exists counts as not removed. The stand-in does not touch it.
    await openTunnel("lo");
    store.updateEntry("vip", { tunnel: undefined });
    const { leftovers } = await reconcile(store, toolsThatRefuse("link delete"));
    assert.deepEqual([ran("nft"), leftovers.length, installedIds().length], [false, 1, 3]);
  });

  test("a table that cannot be removed is tried again", async () => {
    await openTunnel();
    store.updateEntry("vip", { tunnel: undefined });
    const { leftovers } = await reconcile(store, toolsThatRefuse(SENDERS_TABLE));
    assert.deepEqual([leftovers, installedIds()], [["nft: refused"], [SENDERS_TABLE]]);
    await reconcile(store, toolsThatRefuse());
    assert.deepEqual(installedIds(), []);
  });

  test("each object is in the file before its command runs", async () => {
    wantTunnel();
    const counts: number[] = [];
    const count = () => {
      const stored = readDrainRecord(join(folder, DRAIN_RECORD_FILE));
      counts.push(Object.keys(stored?.installed ?? {}).length);
    };
    await reconcile(store, toolsThatRefuse(undefined, count));
    assert.deepEqual(new Set(counts), new Set([3]));
  });

  test("an address is parked once, and unparked until that works", async () => {
    const calls: string[] = [];
    const routingThatSays = (problem: string | null): DrainRouting => {
      const note = (call: string) => async () => {
        calls.push(call);
        return problem;
      };
      return { park: note("park"), unpark: note("unpark"), applySettings: () => null };
    };
    const pass = (problem: string | null) =>
      reconcile(store, toolsThatRefuse(), routingThatSays(problem));
    const times = { limitMs: 9000, leastMs: 0, beganAtMs: 1 };
    const drain = { resource: "vip", ip: IP, nics: [], closesPools: false, problem: "", ...times };
    store.updateEntry("vip", { drain });
    assert.deepEqual([...(await pass("busy")).failed.values()], ["busy"]);
    await pass(null);
    store.updateEntry("vip", { drain: undefined });
    assert.deepEqual((await pass("busy")).leftovers, ["busy"]);
    await pass(null);
    assert.deepEqual([calls, installedIds()], [["park", "unpark", "unpark"], []]);
  });
});
