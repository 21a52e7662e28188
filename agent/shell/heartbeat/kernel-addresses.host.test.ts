// Real addresses in a network namespace; needs root. They are held by the `ip` that PATH finds: for
// another release `test/lab/other-iproute2.sh SUITE` makes a folder to put in front of it.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";

import type { KernelAnswer, KernelTask, LeaseRequest } from "../../core/model/index.ts";
import type { KernelAddresses } from "../../ports/index.ts";
import { LeaseBatch, openKernelAddresses, placeOf } from "./index.ts";

const NAMESPACE = `lbt-kernel-${process.pid}`;
const LEASE: LeaseRequest = {
  ip: "198.51.100.7",
  prefixLength: 24,
  nic: "d0",
  broadcast: null,
  label: null,
};
const V6: LeaseRequest = { ...LEASE, ip: "fd51::7", prefixLength: 64 };
/** This `ip` has no priority, and waits while other tests make and remove namespaces. */
const PATIENCE_MS = 60_000;
const THERE = { kind: "answered", prefixLengths: [24], problem: null };
const GONE = { kind: "answered", prefixLengths: [], problem: null };

function ip(...words: readonly string[]): string {
  return execFileSync("ip", words, { encoding: "utf8" });
}

function makeLink(): void {
  ip("-n", NAMESPACE, "link", "add", "d0", "type", "veth", "peer", "name", "d1");
  ip("-n", NAMESPACE, "link", "set", "d0", "up");
}

function shown(): string {
  return ip("-n", NAMESPACE, "-o", "addr", "show", "scope", "global").trim();
}

function add(request: LeaseRequest, lifetimeSec = 100, isFresh = false): KernelTask {
  return { kind: "add", request, lifetimeSec, isFresh };
}

suite("addresses of the kernel, in a network namespace", function () {
  this.timeout(600_000);
  this.slow(5000);
  let batch: LeaseBatch;
  let kernel: KernelAddresses;
  let folder: string;

  setup(async () => {
    folder = mkdtempSync(join(tmpdir(), "lbt-kernel-"));
    ip("netns", "add", NAMESPACE);
    makeLink();
    batch = new LeaseBatch(["ip", "netns", "exec", NAMESPACE], PATIENCE_MS);
    kernel = openKernelAddresses(batch);
    while ((await batch.run([])).kind !== "answered");
  });

  teardown(() => {
    batch.close();
    ip("netns", "del", NAMESPACE);
    rmSync(folder, { recursive: true });
  });

  function tell(task: KernelTask, refusal: string | null = null): Promise<KernelAnswer> {
    return new Promise((resolve) => {
      kernel.tell(task, { refuse: () => refusal, answer: (_at, answer) => resolve(answer) });
    });
  }

  test("no prefix route, and never a source address, stay through renewals", async () => {
    const plain = { ...LEASE, hasPrefixRoute: false };
    const v6 = { ...V6, isPreferredSource: false };
    await Promise.all([tell(add(plain)), tell(add(v6))]);
    for (const request of [plain, v6, plain, v6]) {
      const answer = await tell({ kind: "renew", request, lifetimeSec: 200 });
      assert.deepEqual(answer, { ...THERE, prefixLengths: [request.prefixLength] });
    }
    assert.match(shown(), /198\.51\.100\.7\/24 scope global dynamic noprefixroute d0/);
    assert.match(shown(), /fd51::7\/64 scope global nodad deprecated/);
    assert.equal(ip("-n", NAMESPACE, "route", "show", "198.51.100.0/24"), "");
  });

  test("a renewal shows the address as it was before it", async () => {
    const renew = { kind: "renew", request: LEASE, lifetimeSec: 100 } as const;
    assert.deepEqual(await tell(renew), GONE);
    assert.deepEqual(await tell(renew), THERE);
  });

  test("an address on the loopback is renewed like any other", async () => {
    const request = { ...LEASE, nic: "lo" };
    assert.deepEqual(await tell(add(request)), THERE);
    assert.deepEqual(await tell({ kind: "renew", request, lifetimeSec: 100 }), THERE);
  });

  test("of addresses that are changed together each gets its own answer", async () => {
    const other = { ...LEASE, ip: "203.0.113.8" };
    await tell(add(other));
    const answers = await Promise.all([
      tell(add(LEASE)),
      tell({ kind: "remove", place: placeOf(other.ip, "d0"), prefixLengths: [24] }),
      tell(add(V6)),
      tell({ kind: "renew", request: { ...V6, ip: "fd51::8" }, lifetimeSec: 100 }),
    ]);
    assert.deepEqual(answers, [THERE, GONE, { ...THERE, prefixLengths: [64] }, GONE]);
  });

  test("what is refused when its turn has come is not written", async () => {
    assert.deepEqual(await tell(add(LEASE), "too late"), { kind: "refused", reason: "too late" });
    assert.equal(shown(), "");
  });

  test("an IPv6 address is found and removed in whatever spelling", async () => {
    const request = { ...V6, ip: "FD51:0::0007" };
    assert.deepEqual(await tell(add(request)), { ...THERE, prefixLengths: [64] });
    const place = placeOf("fd51:0:0::7", "d0");
    assert.equal(place.name, placeOf(request.ip, "d0").name);
    assert.deepEqual(await tell({ kind: "remove", place, prefixLengths: [64] }), GONE);
    assert.equal(shown(), "");
  });

  test("an interface that was made anew is known to a new child", async () => {
    assert.deepEqual(await tell(add(LEASE)), THERE);
    ip("-n", NAMESPACE, "link", "del", "d0");
    const missing = await tell({ kind: "renew", request: LEASE, lifetimeSec: 100 });
    assert.match(
      missing.kind === "answered" ? (missing.problem ?? "") : "",
      /Cannot find device|Device not found|No such device/,
    );
    makeLink();
    assert.deepEqual(await tell(add(LEASE, 100, true)), THERE);
  });

  test("a lifetime without an end is shown as one", async () => {
    await tell(add(LEASE, 0xff_ff_ff_ff));
    assert.match(shown(), /valid_lft forever/);
  });

  test("runs that are written together are answered each for itself", async () => {
    const [added, failed, refused, seen] = await Promise.all([
      batch.run(["addr add 198.51.100.1/24 dev d0"]),
      batch.run(["addr show dev nope"]),
      batch.run(["addr add 198.51.100.2/24 dev d0"], { refuse: () => "too late" }),
      batch.run(["addr show dev d0 to 198.51.100.0/24"]),
    ]);
    assert.deepEqual(added, { kind: "answered", shown: [], problem: null });
    assert.match(failed?.kind === "answered" ? (failed.problem ?? "") : "", /nope/);
    assert.deepEqual(refused, { kind: "refused", reason: "too late" });
    const lines = seen?.kind === "answered" ? seen.shown : [];
    assert.deepEqual(
      lines.map(({ ip }) => ip),
      ["198.51.100.1"],
    );
  });

  test("of addresses renewed together each is judged by what there was of it", async () => {
    const requests = [7, 8, 9].map((last) => ({ ...LEASE, ip: `198.51.100.${last}` }));
    const renewAll = () =>
      Promise.all(
        [...requests, V6].map((request) => tell({ kind: "renew", request, lifetimeSec: 100 })),
      );
    await Promise.all([...requests, V6].map((request) => tell(add(request))));
    ip("-n", NAMESPACE, "addr", "del", "198.51.100.8/24", "dev", "d0");
    assert.deepEqual(await renewAll(), [THERE, GONE, THERE, { ...THERE, prefixLengths: [64] }]);
    ip("-n", NAMESPACE, "link", "del", "d0");
    const problems = (await renewAll()).map((answer) =>
      answer.kind === "answered" && answer.prefixLengths.length === 0 ? answer.problem : null,
    );
    for (const problem of problems) assert.match(problem ?? "none", /device|interface/i);
  });

  test("after many lines a new child goes on, as some releases keep memory for each", async () => {
    const retired = join(folder, "retired");
    const command = ["/bin/sh", "-c", `"$@"; echo one >>${retired}`, "sh"];
    const long = new LeaseBatch([...command, "ip", "netns", "exec", NAMESPACE], PATIENCE_MS);
    // Comments cost nothing, so the child is still young when its lines are used up.
    const lines = Array.from({ length: 1000 }, () => "#");
    try {
      for (const untilMs = performance.now() + PATIENCE_MS; !existsSync(retired); ) {
        assert.ok(performance.now() < untilMs, "one child has had all lines");
        assert.deepEqual(await long.run(lines), { kind: "answered", shown: [], problem: null });
      }
      assert.equal((await long.run([])).kind, "answered");
    } finally {
      long.close();
    }
  });

  test("a child that starts slowly is given its time, and no lines until then", async () => {
    const [gate, starts] = [join(folder, "gate"), join(folder, "starts")];
    const late = `echo >>${starts}; until [ -e ${gate} ]; do sleep 0.05; done; exec "$@"`;
    const slow = new LeaseBatch(["/bin/sh", "-c", late, "sh", "ip", "netns", "exec", NAMESPACE]);
    const add = () => slow.run(["addr add 198.51.100.1/24 dev d0"]);
    const kinds = [(await add()).kind, (await add()).kind];
    const started = existsSync(starts) ? readFileSync(starts, "utf8").length : 0;
    writeFileSync(gate, "");
    while ((await slow.run([])).kind !== "answered");
    slow.close();
    assert.deepEqual([kinds, started <= 1, shown()], [["refused", "refused"], true, ""]);
  });

  test("complaints that overtake answers belong to their own lines all the same", async () => {
    // How long `ip` keeps back what it shows is each release's own affair.
    const late = 'exec "$@" | while IFS= read -r line; do sleep 0.02; printf "%s\\n" "$line"; done';
    const command = ["/bin/sh", "-c", late, "sh", "ip", "netns", "exec", NAMESPACE];
    const slow = new LeaseBatch(command, PATIENCE_MS);
    while ((await slow.run([])).kind !== "answered");
    const [added, failed] = await Promise.all([
      slow.run(["addr add 198.51.100.1/24 dev d0", "addr show dev d0 to 198.51.100.1/32"]),
      slow.run(["addr del 198.51.100.9/24 dev d0"]),
    ]);
    slow.close();
    const found = { ip: "198.51.100.1", prefixLength: 24, nic: "d0", remainingMs: null };
    assert.deepEqual(added, { kind: "answered", shown: [found], problem: null });
    assert.notEqual(failed?.kind === "answered" ? failed.problem : null, null);
  });
});
