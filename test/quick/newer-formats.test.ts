/** A store that a newer release has written is refused in one line, and stays as it is. */

import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { setup, suite, teardown, test } from "mocha";
import { initialAgent } from "../../agent/core/agent/index.ts";
import { firstCib } from "../../agent/core/configuration/index.ts";
import { BackendKeeper } from "../../agent/node/backend-keeper.ts";
import { DeploymentRelay } from "../../agent/node/deployment-relay.ts";
import { PageKeeper } from "../../agent/node/page-keeper.ts";
import { RenewalKeeper } from "../../agent/node/renewal-keeper.ts";
import { openDisk } from "../../agent/shell/cluster-disk.ts";
import { AddressBook } from "../../agent/shell/etcd/index.ts";
import type { LogEvent } from "../../agent/shell/event-log.ts";
import { RecordFile } from "../../agent/shell/heartbeat/index.ts";
import { EventFiles } from "../../agent/shell/journal.ts";
import { readUnmanagedMark } from "../../agent/shell/unmanaged-mark.ts";
import {
  CIB_FILE,
  generationName,
  parseClusterFile,
  readCibNotes,
  sealCib,
} from "../../agent/wire/index.ts";
import { acceptGaps, withoutAccepted } from "../../ctl/commands/configuration/accepted-gaps.ts";
import { findKept } from "../../ctl/commands/configuration/kept-configurations.ts";
import { DrainStore } from "../../linux/drain-state/index.ts";
import { openInitRecord } from "../../migrations/index.ts";
import { changeDuties, changeRecord } from "../../site/certificates/record.ts";
import { keepVersions } from "../../site/certificates/versions.ts";
import { writePages } from "../../site/deploy/differing-pages.ts";
import { findNewerWork } from "../../site/deploy/refuse-deployments.ts";
import { KEPT_INDEX } from "../../site/files/kept-files.ts";
import { listKept } from "../../site/files/put-back.ts";
import { EXAMPLE_START } from "../support/agent/example-start.ts";
import { DeployingPair } from "../support/site/deploying-pair.ts";
import { SiteFolder } from "../support/site/site-folder.ts";

const NEWER = JSON.stringify({ format: 9, formatVersion: 9, other: "members" });

/** Writes a newer file. The result checks a line that refuses it, and that it is unchanged. */
function plant(path: string, bytes = Buffer.from(NEWER)) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, bytes);
  return (line: unknown, place = path): true => {
    const refusal = `${path} has format 9, and this release reads up to format `;
    assert.ok(String(line).includes(refusal) && !String(line).includes("\n"), String(line));
    assert.deepEqual(readFileSync(place), bytes);
    return true;
  };
}

suite("a newer format among the agent's records", () => {
  let folder: SiteFolder;
  let said: string[];
  const log = ({ fields }: LogEvent): void => void said.push(String(fields["problem"]));
  const warn = (line: string): void => void said.push(line);
  const written = (write: (done: (problem: string | null) => void) => void) => new Promise(write);
  setup(() => {
    [folder, said] = [new SiteFolder(), []];
  });
  teardown(() => folder.remove());

  test("the ring number counts as unknown, and the other records are still written", async () => {
    const isRefused = plant(folder.at("ring-seq.json"));
    const disk = openDisk({ folder: folder.top, log });
    assert.equal(disk.readRingSeq().kind, "damaged");
    isRefused(await written((done) => disk.writeRingSeq(4, done)));
    isRefused(await written((done) => disk.writeLeftRing(4, done)));
    isRefused(said);
    assert.equal(
      await written((done) => disk.writePromises({ isGiven: true, isHeld: true }, done)),
      null,
    );
  });

  test("promises count as given and not as held, and the file is not removed", async () => {
    const isRefused = plant(folder.at("witness-promises.json"));
    const disk = openDisk({ folder: folder.top, log });
    assert.deepEqual(disk.readPromises(), { isGiven: true, isHeld: false });
    isRefused(await written((done) => disk.writePromises({ isGiven: false, isHeld: false }, done)));
  });

  test("the peer counts as holding whatever was left on it", async () => {
    const isRefused = plant(folder.at("left-on-peer.json"));
    const disk = openDisk({ folder: folder.top, log });
    assert.equal(disk.readPeerMark()?.isDamaged, true);
    isRefused(await written((done) => disk.writePeerMark({ ids: [], fencing: "off" }, done)));
  });

  test("unshared changes are not removed", async () => {
    const isRefused = plant(folder.at("unshared-changes.json"));
    const disk = openDisk({ folder: folder.top, log });
    isRefused(await written((done) => disk.writeUnshared([], done)));
  });

  test("the witness is found by its name", async () => {
    const isRefused = plant(folder.at("witness-addresses.json"));
    const book = new AddressBook(["https://etcd.test:2379"], folder.top, async () => ["192.0.2.9"]);
    await book.refresh(60_000);
    assert.equal(book.listEndpoints()[0]?.address, "192.0.2.9");
    const disk = openDisk({ folder: folder.top, log });
    // This write begins after the one that the address book would make, and takes as long.
    await written((done) => disk.writeRingSeq(1, done));
    isRefused(said);
  });

  test("the orders for backends stay in memory", async () => {
    const isRefused = plant(folder.at("backend-orders.json"));
    const agent = initialAgent(EXAMPLE_START, 0, 0);
    const told: unknown[] = [];
    const ports = { stateFolder: folder.top, log, state: () => agent, onChange: () => {} };
    const keeper = new BackendKeeper(
      Object({ ...ports, tellPeer: (all: unknown) => told.push(all) }),
    );
    const order = { resource: "web", name: "a/b", mode: "maint", count: 1, node: "ip2" } as const;
    keeper.merge([order]);
    keeper.share();
    await written((done) => openDisk({ folder: folder.top, log }).writeRingSeq(1, done));
    assert.deepEqual(told.at(-1), [order]);
    isRefused(said);
  });

  test("drafts give no notes for the status, and the agent says why", () => {
    const isRefused = plant(folder.at("revisions/drafts/web"));
    const relay = new DeploymentRelay(Object({ stateFolder: folder.top, log: { write: log } }));
    assert.deepEqual(relay.listNotes("web"), []);
    isRefused(said);
  });

  test("the duties for certificates are reported, with no advice to remove them", async () => {
    const path = folder.at("revisions/certificate-duties.json");
    const isRefused = plant(path);
    const agent = initialAgent(EXAMPLE_START, 0, 0);
    const nginx = { standard: "ocf", provider: "heartbeat", type: "nginx" };
    const resources = [{ kind: "primitive", id: "web", agent: nginx }];
    const state = () => Object({ ...agent, cib: { ...agent.cib, resources } });
    const keeper = new RenewalKeeper({ stateFolder: folder.top, runFolder: folder.top, state });
    try {
      const notes = await keeper.listNotes("web");
      assert.deepEqual(
        notes.map(({ kind, fix }) => [kind, fix]),
        [["renewal-broken", ""]],
      );
      isRefused(notes[0]?.text);
    } finally {
      // Without duties, closing it only ends its timer.
      rmSync(path);
      await keeper.close(true);
    }
  });

  test("the index of kept copies is refused, and does not pass for an empty one", () => {
    const isRefused = plant(folder.at(`revisions/kept/web-1/${KEPT_INDEX}`));
    assert.throws(
      () => listKept(folder.at("revisions/kept/web-1")),
      (error) => isRefused(error),
    );
  });

  test("no event is added to the journal", async () => {
    const isRefused = plant(folder.at("events-1.jsonl"));
    const files = new EventFiles(folder.top, { allMax: 1e6, oneMax: 1e5 });
    const event = { id: "ip1-1", node: "ip1", atWallMs: 1, atMonotonicMs: 1, fields: {} };
    await assert.rejects(files.append([{ ...event, code: "dcChanged" }]), (error) =>
      isRefused(error),
    );
    assert.deepEqual(readdirSync(folder.top), ["events-1.jsonl"]);
  });

  for (const [name, read] of [
    ["ownership.json", () => new RecordFile(folder.top, warn).found],
    ["unmanaged.json", () => readUnmanagedMark(folder.top, log)],
    [
      "drains.json",
      () => Object.keys(new DrainStore(folder.top, warn).record.addresses)[0] ?? null,
    ],
  ] as const) {
    test(`${name} is set aside, so that no later agent trusts it`, () => {
      const isRefused = plant(folder.at(name));
      assert.equal(read(), null);
      assert.equal(existsSync(folder.at(name)), false);
      isRefused(said, folder.at(`${name}.format-9`));
    });
  }

  test("no gap of a backup counts as accepted", () => {
    const isRefused = plant(folder.at("accepted-backup-gaps.json"));
    const gaps = [{ path: "/srv", why: "writable" }] as const;
    assert.deepEqual(withoutAccepted(folder.top, gaps, warn), gaps);
    isRefused(said);
    assert.throws(
      () => acceptGaps(folder.top, gaps),
      (error) => isRefused(error),
    );
  });

  test("a generation of the configuration is named when its number is asked for", () => {
    const stored = sealCib(firstCib(["a", "b"]), readCibNotes(""));
    writeFileSync(folder.at(CIB_FILE), stored);
    const newer = JSON.stringify({ ...JSON.parse(stored), formatVersion: 9 });
    const isRefused = plant(folder.at(generationName(1)), Buffer.from(newer));
    assert.throws(
      () => findKept(folder.top, "7"),
      (error) => isRefused(error),
    );
  });

  test("init.json is refused, whether a member or an entry names its format", () => {
    const entry = { key: "format 9", undo: [], reload: [], files: [], after: "" };
    const records = [JSON.parse(NEWER), { entries: [entry], running: {}, unfinished: [] }];
    for (const one of records) assert.equal(openInitRecord("init.json", one).kind, "newer");
  });

  test("lb-deploy tells its agent and its client why it does no work", async () => {
    const isRefused = plant(folder.at("revisions/open.json"));
    const words = ["serve", folder.top, "", "", "ip2", "ip1"];
    const execArgv = ["--import=./scripts/typescript.mjs"];
    const child = fork("site/deploy-program.ts", words, { execArgv, silent: true });
    const server = createServer({ pauseOnConnect: true }, (socket) =>
      child.send(JSON.stringify({ kind: "client" }), socket),
    );
    try {
      assert.deepEqual(await once(child, "message"), ['{"kind":"filesWhole"}', undefined]);
      await once(server.listen(folder.at("socket")), "listening");
      const client = connect(folder.at("socket"));
      client.write('{"kind":"deploy"}\n');
      isRefused(JSON.parse(await text(client)).stop.subject);
      child.send(JSON.stringify({ kind: "end" }));
      isRefused(child.stderr && (await text(child.stderr)).trimEnd());
    } finally {
      child.kill();
      server.close();
    }
  });

  test("cluster.yaml is refused for its format, and not for each unknown field", () => {
    const parsed = parseClusterFile(JSON.parse(NEWER));
    const problems = parsed.kind === "refused" ? parsed.problems : [];
    assert.deepEqual(
      problems.map(({ path, found }) => [path, found]),
      [["format", "9"]],
    );
  });
});

suite("a newer format among the records of a site", () => {
  let pair: DeployingPair;
  const stateFile = (name: string): string => join(pair.stateFolder("ip2"), name);
  const pageOf = () => pair.on("ip2", () => readFileSync(pair.site.at("www/index"), "utf8"));
  const plantIn = (name: string) =>
    plant(stateFile(name), name.startsWith("site/") ? gzipSync(NEWER) : Buffer.from(NEWER));
  setup(async () => {
    pair = new DeployingPair();
    pair.put("ip1", { "www/index": "1" });
    await pair.deploy("ip1");
    await pair.compare();
  });
  teardown(() => pair.remove());

  for (const name of ["revisions/lists/web", "revisions/drafts/web", "site/web/common"]) {
    for (const leader of ["ip1", "ip2"] as const) {
      test(`${name} on ip2 stops a deployment from ${leader}`, async () => {
        const isRefused = plantIn(name);
        pair.put(leader, { "www/new": "2" });
        const { stop } = await pair.deploy(leader);
        isRefused(stop?.subject);
        const other = leader === "ip1" ? "ip2" : "ip1";
        assert.equal(
          pair.on(other, () => existsSync(pair.site.at("www/new"))),
          false,
        );
      });
    }
  }

  for (const name of ["revisions/lists/web", "revisions/open.json", "site/web/common"]) {
    test(`${name} stops a restore before it writes a file`, () => {
      const { text } = pair.backUp("ip1");
      pair.put("ip2", { "www/index": null });
      const isRefused = plantIn(name);
      assert.throws(
        () => pair.restore("ip2", text),
        (error) => isRefused(error),
      );
      assert.throws(pageOf, /ENOENT/);
    });
  }

  for (const name of [
    "common",
    "deployed-1",
    "marks",
    "peer-mark",
    "digests",
    "differences",
    "copied-data",
    "peer-data-places",
  ]) {
    test(`${name} makes the comparison say why it has failed`, async () => {
      const isRefused = plantIn(`site/web/${name}`);
      pair.restart("ip2");
      isRefused((await pair.compare()).peerReport.uncompared.map((one) => one.name));
    });
  }

  for (const [name, write] of [
    ["certificates.json", () => changeRecord(pair.store("ip2"), { unloaded: [] })],
    ["certificate-duties.json", () => changeDuties(pair.store("ip2"), { isUnfinished: true })],
    ["certificate-history.json", () => keepVersions(pair.store("ip2"), [])],
    ["differing-pages.json", () => writePages(pair.store("ip2"), "web", null)],
    ["open.json", () => pair.store("ip2").writeOpen(null)],
    ["lists/web", () => pair.store("ip2").writeList("web", { inForce: 0, revisions: [] })],
    ["drafts/web", () => pair.store("ip2").writeDrafts("web", { takenBack: [], refused: null })],
  ] as const) {
    test(`${name} is neither replaced nor removed`, () => {
      const isRefused = plantIn(`revisions/${name}`);
      assert.throws(write, (error) => isRefused(error));
    });
  }

  test("no object is swept while a list cannot be read", () => {
    const before = readdirSync(stateFile("revisions/objects"));
    const isRefused = plantIn("revisions/lists/web");
    assert.throws(
      () => pair.store("ip2").sweep(),
      (error) => isRefused(error),
    );
    assert.deepEqual(readdirSync(stateFile("revisions/objects")), before);
  });

  for (const name of ["open.json", "certificates-open.json"]) {
    test(`${name} keeps lb-deploy from all work`, () => {
      assert.equal(findNewerWork(pair.store("ip2")), null);
      plantIn(`revisions/${name}`)(findNewerWork(pair.store("ip2")));
    });
  }

  test("differing pages do not end the agent's inspection", () => {
    plantIn("revisions/differing-pages.json");
    const folders = { stateFolder: pair.stateFolder("ip2"), runFolder: "" };
    assert.deepEqual(new PageKeeper(folders, () => undefined).listPages("web"), []);
  });
});
