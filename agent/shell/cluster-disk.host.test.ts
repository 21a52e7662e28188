import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setup, suite, teardown, test } from "mocha";

import {
  type Cib,
  emptyCib,
  NO_NOTES,
  type UnsharedChange,
  WRITTEN_DEFAULTS,
} from "../core/model/index.ts";
import { openRecord, sealRecord } from "../wire/index.ts";
import { type ClusterDisk, openCibCheck, openDisk } from "./cluster-disk.ts";

const KIND = "lb-cluster-cib";

const UNSHARED: UnsharedChange = {
  stamp: { version: { adminEpoch: 0, epoch: 3, numUpdates: 0 }, digest: "d" },
  changes: [{ kind: "setNodeAttributes", node: "ip1", values: { standby: "" } }],
  command: "lbctl node unstandby ip1",
  by: "root via lbctl on ip1",
  at: "2026-11-20 10:41",
};

function cibOf(epoch: number, padding = ""): Cib {
  const cib = emptyCib(["ip1", "ip2"]);
  return {
    ...cib,
    version: { ...cib.version, epoch },
    properties: { ...WRITTEN_DEFAULTS, padding },
  };
}

suite("sealed record", () => {
  test("a record of any content opens to the same content", () => {
    const content = { b: [1, { z: null, a: "ü\u2028" }], a: true };
    assert.deepEqual(openRecord(KIND, sealRecord(KIND, content)), { kind: "good", content });
  });

  test("a record cut off at any place is bad", () => {
    const text = sealRecord(KIND, cibOf(3));
    const kinds = Array.from(
      { length: text.trimEnd().length },
      (_, end) => openRecord(KIND, text.slice(0, end)).kind,
    );
    assert.deepEqual(new Set(kinds), new Set(["bad"]));
  });

  test("a record with one changed value, kind or format is bad", () => {
    const text = sealRecord(KIND, cibOf(3));
    for (const [from, to] of [
      ['"epoch": 3', '"epoch": 4'],
      ["ip2", "ip3"],
      [": 1,", ": 2,"],
    ] as const) {
      assert.notEqual(text.replace(from, to), text);
      assert.equal(openRecord(KIND, text.replace(from, to)).kind, "bad");
    }
    assert.equal(openRecord("other", text).kind, "bad");
    for (const other of ["", "null", "[]", "7", "{}"]) {
      assert.equal(openRecord(KIND, other).kind, "bad");
    }
  });
});

suite("disk, with real files", () => {
  let base: string;
  let folder: string;
  let logged: string[];
  let opened: ClusterDisk[];

  setup(() => {
    base = mkdtempSync(join(tmpdir(), "lbt-disk-"));
    folder = join(base, "deep", "lb-cluster");
    logged = [];
    opened = [];
  });

  teardown(async () => {
    await Promise.all(opened.map((disk) => disk.close()));
    rmSync(base, { recursive: true });
  });

  function open(): ClusterDisk {
    const disk = openDisk({ folder, log: ({ event }) => logged.push(event) });
    opened.push(disk);
    return disk;
  }

  const write = (disk: ClusterDisk, cib: Cib) =>
    new Promise<string | null>((done) => disk.writeCib({ cib, notes: NO_NOTES }, done));
  const setAside = (disk: ClusterDisk, cib: Cib, label: string) =>
    new Promise<string | null>((done) => disk.setAside({ cib, lost: [] }, label, done));
  const writeSeq = (disk: ClusterDisk, seq: number) =>
    new Promise<string | null>((done) => disk.writeRingSeq(seq, done));
  const epochIn = (name: string): unknown => {
    const record = openRecord(KIND, readFileSync(join(folder, name), "utf8"));
    return record.kind === "good" ? epochOf(record.content) : record.problem;
  };
  const names = () => readdirSync(folder).sort();

  function epochOf(cib: unknown): unknown {
    return JSON.parse(JSON.stringify(cib))?.version?.epoch;
  }

  async function writeSome(count: number): Promise<void> {
    const disk = open();
    for (let epoch = 1; epoch <= count; epoch++)
      assert.equal(await write(disk, cibOf(epoch)), null);
    await disk.close();
  }

  test("nothing is there at first; what was written is found, for its owner only", async () => {
    const disk = open();
    assert.deepEqual(disk.readCib(), { kind: "absent" });
    assert.equal(await write(disk, cibOf(1)), null);
    assert.deepEqual(open().readCib(), { kind: "found", cib: cibOf(1) });
    assert.equal(statSync(join(folder, "cib.json")).mode & 0o777, 0o600);
  });

  test("fifty older generations are kept, the newest first", async () => {
    await writeSome(53);
    assert.equal(epochIn("cib.json"), 53);
    for (let number = 1; number <= 50; number++)
      assert.equal(epochIn(`cib-${number}.json`), 53 - number);
    assert.equal(names().length, 51);
  });

  test("the same content again takes no place of an older one", async () => {
    const disk = open();
    for (const epoch of [1, 2, 2, 2]) await write(disk, cibOf(epoch));
    assert.deepEqual(names(), ["cib-1.json", "cib.json"]);
  });

  test("the notes beside the CIB are known after a restart, also beside an older one", async () => {
    const disk = open();
    const noted = { command: "lbctl node standby ip1", unconfirmed: null };
    for (const epoch of [1, 2]) {
      await new Promise((done) => disk.writeCib({ cib: cibOf(epoch), notes: noted }, done));
    }
    assert.deepEqual(open().readNotes(), noted);
    writeFileSync(join(folder, "cib.json"), "half of it");
    assert.deepEqual(open().readNotes(), noted);
    writeFileSync(join(folder, "cib.json"), sealRecord(KIND, cibOf(3)));
    assert.deepEqual(open().readNotes(), NO_NOTES, "a file of an older release");
  });

  test("damage of the file is found while the agent runs, and told until it is gone", async () => {
    const check = openCibCheck(folder);
    assert.equal(check(), "", "there is none yet");
    const disk = open();
    await write(disk, cibOf(1));
    assert.equal(check(), "");
    writeFileSync(join(folder, "cib.json"), "half of it");
    for (let turn = 0; turn < 2; turn++) assert.match(check(), /^cib\.json: not JSON, or cut off/);
    await write(disk, cibOf(2));
    assert.equal(check(), "");
  });

  test("writes asked for at once happen in order", async () => {
    const disk = open();
    const done: number[] = [];
    await Promise.all(
      [1, 2, 3, 4, 5].map((epoch) => write(disk, cibOf(epoch)).then(() => done.push(epoch))),
    );
    assert.deepEqual(done, [1, 2, 3, 4, 5]);
    assert.deepEqual(["cib.json", "cib-1.json", "cib-4.json"].map(epochIn), [5, 4, 1]);
  });

  test("too many waiting writes are refused, and writes after the close", async () => {
    const disk = open();
    const all = await Promise.all(
      Array.from({ length: 70 }, (_, index) => write(disk, cibOf(index))),
    );
    assert.equal(all.filter((problem) => problem === null).length, 64);
    assert.match(all[69] ?? "", /64 writes are already waiting/);
    await disk.close();
    assert.match((await write(disk, cibOf(1))) ?? "", /not written: closed/);
  });

  const damages = [
    ["cut in half", (path: string) => truncateSync(path, 150)],
    ["emptied", (path: string) => truncateSync(path, 0)],
    ["overwritten with zeros", (path: string) => writeFileSync(path, Buffer.alloc(400))],
    [
      "changed by hand",
      (path: string) => writeFileSync(path, readFileSync(path, "utf8").replace("ip2", "ip9")),
    ],
  ] as const;
  for (const [how, damage] of damages) {
    test(`a CIB ${how} is moved aside, and the newest good generation used`, async () => {
      await writeSome(4);
      damage(join(folder, "cib.json"));
      damage(join(folder, "cib-1.json"));
      const bytes = readFileSync(join(folder, "cib.json"));
      const found = open().readCib();
      assert.equal(found.kind, "damaged");
      if (found.kind !== "damaged") return;
      assert.deepEqual([found.from, epochOf(found.recovered)], ["cib-2.json", 2]);
      assert.match(
        found.problem,
        /^cib.json: .*; kept as cib.damaged-1.json; cib-1.json: .* cib-2.json is used instead$/,
      );
      assert.deepEqual(readFileSync(join(folder, "cib.damaged-1.json")), bytes);
      assert.deepEqual(logged, ["cibDamaged"]);
    });
  }

  test("a lost CIB is told as long as nothing was written, then all is well", async () => {
    await writeSome(3);
    rmSync(join(folder, "cib.json"));
    assert.equal(open().readCib().kind, "damaged");
    const disk = open();
    const found = disk.readCib();
    assert.ok(found.kind === "damaged" && epochOf(found.recovered) === 2);
    assert.equal(await write(disk, cibOf(9)), null);
    assert.deepEqual(["cib.json", "cib-1.json", "cib-2.json"].map(epochIn), [9, 2, 1]);
    assert.equal(open().readCib().kind, "found");
  });

  test("without any good generation nothing is recovered and nothing deleted", async () => {
    await writeSome(1);
    writeFileSync(join(folder, "cib.json"), "x");
    const found = open().readCib();
    assert.ok(found.kind === "damaged" && found.recovered === null && found.from === "");
    assert.deepEqual(names(), ["cib.damaged-1.json"]);
  });

  test("a crash between any two steps of a write leaves the old or the new CIB", async () => {
    const text = sealRecord(KIND, cibOf(99));
    const steps: readonly (readonly [string, () => void, number])[] = [
      [
        "half of the temporary file",
        () => writeFileSync(join(folder, "cib.json.writing"), text.slice(0, 99)),
        3,
      ],
      ["the whole temporary file", () => writeFileSync(join(folder, "cib.json.writing"), text), 3],
      [
        "generations moved on",
        () => execFileSync("mv", [join(folder, "cib-1.json"), join(folder, "cib-2.json")]),
        3,
      ],
      [
        "the present one linked",
        () => execFileSync("ln", [join(folder, "cib.json"), join(folder, "cib-1.json")]),
        3,
      ],
      [
        "renamed",
        () => execFileSync("mv", [join(folder, "cib.json.writing"), join(folder, "cib.json")]),
        99,
      ],
    ];
    for (let end = 1; end <= steps.length; end++) {
      rmSync(folder, { recursive: true, force: true });
      await writeSome(3);
      for (const [, step] of steps.slice(0, end)) step();
      const found = open().readCib();
      const [name, , expected] = steps[end - 1] ?? ["", null, 0];
      assert.ok(found.kind === "found" && epochOf(found.cib) === expected, `after: ${name}`);
      assert.ok(!existsSync(join(folder, "cib.json.writing")), "cleaned");
      const disk = open();
      assert.equal(await write(disk, cibOf(100)), null);
      assert.deepEqual([epochIn("cib.json"), epochIn("cib-1.json")], [100, expected]);
    }
  });

  test("a writer killed at any moment leaves a good CIB that never goes back", async function () {
    this.timeout(600_000);
    const program = join(base, "writer.ts");
    const module = resolve("agent/shell/cluster-disk.ts");
    writeFileSync(
      program,
      `import { openDisk } from ${JSON.stringify(module)};
       const disk = openDisk({ folder: process.argv[2], log: () => {} });
       const found = disk.readCib();
       if (found.kind === "damaged") throw new Error(found.problem);
       let cib = found.kind === "found" ? found.cib :
         ${JSON.stringify(cibOf(0, "x".repeat(20_000)))};
       const next = () => {
         cib = { ...cib, version: { ...cib.version, epoch: cib.version.epoch + 1 } };
         disk.writeCib({ cib, notes: {} }, (problem) => {
           if (problem) throw new Error(problem);
           console.log(cib.version.epoch);
           next();
         });
       };
       next();`,
    );
    for (let run = 0; run < 6; run++) {
      const args = ["--import=tsx", program, folder];
      const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
      let written = "";
      const ended = new Promise((done) => child.on("exit", done));
      await new Promise<void>((done) => {
        child.stdout.on("data", (text: Buffer) => {
          if (written === "") setTimeout(done, 3 + run * 7);
          written += text.toString("utf8");
        });
      });
      child.kill("SIGKILL");
      await ended;
      const acknowledged = Number(written.trim().split("\n").at(-1));
      const found = open().readCib();
      assert.equal(found.kind, "found");
      const epoch = found.kind === "found" ? Number(epochOf(found.cib)) : 0;
      assert.ok(epoch >= acknowledged, `${epoch} on disk, ${acknowledged} acknowledged`);
    }
  });

  test("a full disk fails the write and keeps the old CIB", () => {
    mkdirSync(folder, { recursive: true });
    const script = join(base, "full.ts");
    const module = resolve("agent/shell/cluster-disk.ts");
    writeFileSync(
      script,
      `import { openDisk } from ${JSON.stringify(module)};
       const disk = openDisk({ folder: process.argv[2], log: () => {} });
       const cib = ${JSON.stringify(cibOf(1))};
       const write = (padding) => new Promise((done) =>
         disk.writeCib({ cib: { ...cib, properties: { padding } }, notes: {} }, done));
       (async () => {
         const first = await write("small");
         const second = await write("x".repeat(200_000));
         const again = openDisk({ folder: process.argv[2], log: () => {} }).readCib();
         const third = await write("small again");
         console.log(JSON.stringify([first, second, again.kind,
           again.cib?.properties.padding, third]));
       })();`,
    );
    const run = `exec ${process.execPath} --import=tsx ${script} ${folder}`;
    const command = `mount -t tmpfs -o size=64k none ${folder} && ${run}`;
    const out = execFileSync("unshare", ["-m", "/bin/sh", "-c", command], { encoding: "utf8" });
    const [first, second, kind, padding, third] = JSON.parse(out);
    assert.deepEqual([first, kind, padding, third], [null, "found", "small", null]);
    assert.match(second, /^cib\.json in .*: not written: ENOSPC/);
  }).timeout(300_000);

  test("a copy that could not be set aside is, before the configuration is replaced", async () => {
    const disk = open();
    await write(disk, cibOf(7));
    const blocker = join(folder, "cib.set-aside-0.7.0-ip1.json.writing");
    mkdirSync(blocker);
    const copy = { cib: cibOf(7), lost: [UNSHARED] };
    const problem = await new Promise((done) => disk.setAside(copy, "ip1", done));
    assert.match(String(problem), /not written: EISDIR/);
    assert.deepEqual(disk.listSetAside(), [{ name: "0.7.0", lost: [UNSHARED] }]);
    assert.match(String(await write(disk, cibOf(9))), /^cib\.json in .*: not written: EISDIR/);
    const onDisk = open().readCib();
    assert.equal(onDisk.kind === "found" && epochOf(onDisk.cib), 7);
    rmSync(blocker, { recursive: true });
    assert.equal(await write(disk, cibOf(9)), null);
    const name = "cib.set-aside-0.7.0-ip1.json";
    assert.deepEqual(disk.listSetAside(), [{ name, lost: [UNSHARED] }]);
  });

  test("on a read-only disk what is there is read, and a write fails", async () => {
    await writeSome(2);
    truncateSync(join(folder, "cib.json"), 100);
    writeFileSync(join(folder, "cib.json.writing"), "leftover");
    const script = join(base, "readonly.ts");
    const module = resolve("agent/shell/cluster-disk.ts");
    writeFileSync(
      script,
      `import { openDisk } from ${JSON.stringify(module)};
       const disk = openDisk({ folder: process.argv[2], log: () => {} });
       disk.writeCib({ cib: ${JSON.stringify(cibOf(3))}, notes: {} }, (problem) =>
         console.log(JSON.stringify([disk.readCib(), problem])));`,
    );
    const run = `exec ${process.execPath} --import=tsx ${script} ${folder}`;
    const mounts = `mount --bind ${folder} ${folder} && mount -o remount,ro,bind ${folder}`;
    const command = `${mounts} && ${run}`;
    const out = execFileSync("unshare", ["-m", "/bin/sh", "-c", command], { encoding: "utf8" });
    const [found, problem] = JSON.parse(out);
    assert.deepEqual(
      [found.kind, found.from, epochOf(found.recovered)],
      ["damaged", "cib-1.json", 1],
    );
    assert.match(found.problem, /not moved aside: EROFS/);
    assert.match(problem, /not written: EROFS/);
    assert.equal(statSync(join(folder, "cib.json")).size, 100);
  }).timeout(300_000);

  test("a folder that cannot be made is one clear line", () => {
    writeFileSync(join(base, "deep"), "a file");
    assert.throws(open, /^Error: folder ".*lb-cluster": ENOTDIR/);
  });

  test("what no other node has is known after a restart, until another has it", async () => {
    const changes = [UNSHARED];
    const put = (disk: ClusterDisk, list: readonly UnsharedChange[]) =>
      new Promise((done) => disk.writeUnshared(list, done));
    const disk = open();
    assert.deepEqual(disk.readUnshared(), []);
    assert.equal(await put(disk, changes), null);
    assert.deepEqual(open().readUnshared(), changes);
    assert.equal(await put(disk, []), null);
    assert.equal(await put(disk, []), null);
    assert.deepEqual(names(), []);
  });

  test("a change that this release does not know is named all the same", () => {
    const disk = open();
    const seal = (content: unknown) => sealRecord("lb-cluster-unshared", content);
    const path = join(folder, "unshared-changes.json");
    writeFileSync(path, seal([{ ...UNSHARED, changes: [{ kind: "ofLaterReleases" }] }]));
    assert.deepEqual(disk.readUnshared(), [{ ...UNSHARED, changes: [] }]);
    writeFileSync(path, seal([UNSHARED]).replace("10:41", "10:42"));
    assert.deepEqual(disk.readUnshared(), [], "a damaged file says nothing");
  });

  test("a copy set aside says what was lost with it, and reads like every CIB", async () => {
    const disk = open();
    const copy = { cib: cibOf(3), lost: [UNSHARED] };
    assert.equal(await new Promise((done) => disk.setAside(copy, "ip1", done)), null);
    const name = "cib.set-aside-0.3.0-ip1.json";
    for (const each of [disk, open()]) {
      assert.deepEqual(each.listSetAside(), [{ name, lost: [UNSHARED] }]);
    }
    const opened = openRecord(KIND, readFileSync(join(folder, name), "utf8"));
    assert.deepEqual(opened, { kind: "good", content: copy.cib });
  });

  test("copies set aside are kept side by side, the same copy once", async () => {
    const disk = open();
    assert.equal(await setAside(disk, cibOf(7), "ring 2.41/../x"), null);
    assert.equal(await setAside(disk, cibOf(7), "ring 2.41/../x"), null);
    assert.equal(await setAside(disk, cibOf(7, "other"), "ring 2.41/../x"), null);
    assert.deepEqual(disk.listSetAside(), [
      { name: "cib.set-aside-0.7.0-ring-2.41-..-x-2.json", lost: [] },
      { name: "cib.set-aside-0.7.0-ring-2.41-..-x.json", lost: [] },
    ]);
    assert.equal(epochIn("cib.set-aside-0.7.0-ring-2.41-..-x.json"), 7);
    assert.deepEqual(open().readCib(), { kind: "absent" }, "a copy set aside is never the CIB");
  });

  test("a copy is removed by its name, also by the one from before it was written", async () => {
    const disk = open();
    const name = "cib.set-aside-0.2.0-ip1.json";
    const drop = (which: string) => new Promise((done) => disk.dropSetAside(which, done));
    for (const epoch of [1, 2]) await setAside(disk, cibOf(epoch), "ip1");
    await drop("0.1.0");
    assert.deepEqual(disk.listSetAside(), [{ name, lost: [] }]);
    await drop(name);
    assert.deepEqual(disk.listSetAside(), []);
  });

  test("copies set aside are those of before while the folder cannot be read", async () => {
    const disk = open();
    assert.equal(await setAside(disk, cibOf(7), "ip1"), null);
    const copies = disk.listSetAside();
    assert.equal(copies.length, 1);
    rmSync(folder, { recursive: true });
    assert.deepEqual(disk.listSetAside(), copies);
  });

  test("the highest ring sequence number is kept", async () => {
    const disk = open();
    assert.deepEqual(disk.readRingSeq(), { kind: "absent" });
    assert.deepEqual([await writeSeq(disk, 5), await writeSeq(disk, 4)], [null, null]);
    assert.deepEqual(open().readRingSeq(), { kind: "found", seq: 5 });
    truncateSync(join(folder, "ring-seq.json"), 20);
    assert.equal(open().readRingSeq().kind, "damaged");
  });

  test("the mark of the peer is read back, and a damaged one says so", async () => {
    const mark = { ids: ["vip"], fencing: "backed" } as const;
    assert.equal(open().readPeerMark(), null);
    await new Promise((done) => open().writePeerMark(mark, done));
    assert.deepEqual(open().readPeerMark(), mark);
    truncateSync(join(folder, "left-on-peer.json"), 20);
    assert.equal(open().readPeerMark()?.isDamaged, true);
  });

  test("the ring of the last goodbye outlasts later rings and starts", async () => {
    const disk = open();
    await Promise.all([new Promise((done) => disk.writeLeftRing(5, done)), writeSeq(disk, 6)]);
    await writeSeq(open(), 7);
    assert.deepEqual(open().readRingSeq(), { kind: "found", seq: 7, leftRing: 5 });
  });
});
