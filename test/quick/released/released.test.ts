/** What people did with a release keeps working in this one: test/quick/released/README.md. */

import assert from "node:assert/strict";
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { parseCib } from "../../../agent/core/configuration/index.ts";
import { openDisk } from "../../../agent/shell/cluster-disk.ts";
import { RecordFile } from "../../../agent/shell/heartbeat/index.ts";
import { readClusterFiles } from "../../../agent/shell/read-cluster-files.ts";
import { decodeEvent, encodeEtcdQuery, parseEtcdAnswer } from "../../../agent/wire/index.ts";
import { asObject } from "../../../base/index.ts";
import { readCibDocument } from "../../../ctl/cib-xml/read/read-cib-document.ts";
import { writeCib } from "../../../ctl/cib-xml/write/write-cib.ts";
import { DrainStore } from "../../../linux/drain-state/index.ts";
import { upgradeConfiguration } from "../../../migrations/index.ts";
import { flatten, readCommandTree } from "../../../packaging/generate/command-tree.ts";
import { listBuiltInResourceAgents, resourceAgentName } from "../../../resource-agents/index.ts";
import { lost } from "./lost-members.ts";
import { copyStoredState, KEPT, PAIRS } from "./stored-state.ts";

interface Surface {
  readonly commands: readonly {
    readonly command: string;
    readonly aliases: readonly string[];
    readonly options: readonly string[];
  }[];
  readonly agents: readonly {
    readonly agent: string;
    readonly parameters?: readonly string[];
    readonly actions?: readonly string[];
  }[];
}

/** Only the last release promises its commands, options and agents. */
const LAST_RELEASE = "0.10.0";
const NODES = ["ip1", "ip2"];

const readJson = (path: string): unknown => JSON.parse(readFileSync(resolve(KEPT, path), "utf8"));

/** The configuration as the release itself wrote it: in its export, its backup, or else on disk. */
function readConfiguration(pair: string, folder: string): unknown {
  const [exported, backup] = [`${pair}/configuration.json`, `${pair}/backup.json`];
  if (existsSync(join(KEPT, exported))) return readJson(exported);
  const contentOf = (record: unknown) => {
    const { content } = asObject(record);
    return asObject(content);
  };
  if (existsSync(join(KEPT, backup))) {
    const { cib } = contentOf(readJson(backup));
    return cib;
  }
  // On disk, the properties are spread over three records.
  const stored = asObject(readJson(join(folder, "ip1/var/lib/lb-cluster/cib.json")));
  const { newer, later } = stored;
  const early = [stored, newer].map(contentOf).map(({ properties }) => properties);
  return { ...contentOf(stored), properties: Object.assign({}, ...early, contentOf(later)) };
}

/** The commands that worked in the last release, but that its manual did not promise. */
function listUndocumented(): readonly unknown[] {
  const { commands } = asObject(readJson(`${LAST_RELEASE}/undocumented.json`));
  return Array.isArray(commands) ? commands : [];
}

/** The paths of all kept files with this name. */
function listNamed(name: string): readonly string[] {
  const paths = readdirSync(KEPT, { recursive: true, encoding: "utf8" });
  return paths.filter((path) => basename(path) === name);
}

function isSurface(value: unknown): value is Surface {
  if (typeof value !== "object" || value === null) return false;
  return "commands" in value && Array.isArray(value.commands) && "agents" in value;
}

for (const release of PAIRS) {
  suite(`what release ${release} left behind`, () => {
    let folder = "";

    suiteSetup(() => {
      folder = mkdtempSync(join(tmpdir(), "lb-released-"));
      copyStoredState(release, folder);
      for (const node of NODES) chmodSync(join(folder, node, "etc/lb-cluster/authkey"), 0o600);
    });

    suiteTeardown(() => rmSync(folder, { recursive: true }));

    for (const node of NODES) {
      test(`the files of ${node} are taken as they are`, () => {
        const etc = join(folder, node, "etc/lb-cluster");
        const addresses = [33, 34].map((net) => `192.168.${net}.${node === "ip1" ? 18 : 19}`);
        const read = readClusterFiles(etc, { hostName: node, addresses });
        assert.equal(read.kind, "files", JSON.stringify(read));
        assert.equal(read.kind === "files" ? read.files.localNode : "", node);
      });

      test(`the configuration of ${node} opens whole`, async () => {
        const said: unknown[] = [];
        const lib = join(folder, node, "var/lib/lb-cluster");
        const disk = openDisk({ folder: lib, log: (line) => said.push(line) });
        const [cib, ringSeq] = [disk.readCib(), disk.readRingSeq()];
        const mark = disk.readPeerMark();
        await disk.close();
        const hasMark = readdirSync(lib).includes("left-on-peer.json");
        assert.deepEqual(mark, hasMark ? { ids: ["mail_ip"], fencing: "off" } : null);
        assert.deepEqual([cib.kind, ringSeq.kind, said], ["found", "found", []]);
        const parsed = parseCib(cib.kind === "found" ? cib.cib : null);
        assert.equal(parsed.kind, "cib", JSON.stringify(parsed));
        assert.deepEqual(
          lost(readConfiguration(release, folder), parsed.kind === "cib" ? parsed.cib : null),
          [],
        );
      });
    }

    test("every event of its journals is read whole", () => {
      const lines = readdirSync(folder, { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".jsonl"))
        .flatMap((name) => readFileSync(join(folder, name), "utf8").split("\n"))
        .filter((line) => line !== "");
      // The first release kept no journal.
      assert.equal(lines.length > 0, release !== "0.1.0");
      assert.deepEqual(
        lines.flatMap((line) => lost(JSON.parse(line), decodeEvent(line), line)),
        [],
      );
    });

    test("its exported XML is imported to the configuration that it was made of", () => {
      const imported = readCibDocument(
        readFileSync(join(KEPT, release, "configuration.xml"), "utf8"),
      );
      const parsed = parseCib(readConfiguration(release, folder));
      assert.ok(imported.kind === "cib" && parsed.kind === "cib");
      const written = writeCib(upgradeConfiguration(parsed.cib));
      assert.ok(written.kind === "text");
      const expected = readCibDocument(written.text);
      assert.ok(expected.kind === "cib");
      assert.deepEqual(imported.input.cib, expected.input.cib);
    });
  });
}

suite(`what release ${LAST_RELEASE} offered`, () => {
  const surface = readJson(`${LAST_RELEASE}/surface.json`);
  if (!isSurface(surface))
    throw new Error(`${LAST_RELEASE}: no commands and agents in surface.json`);

  test("every command is there, with its aliases and options", () => {
    const known = new Map(
      flatten(readCommandTree()).map((each) => [["lbctl", ...each.path].join(" "), each]),
    );
    const undocumented = listUndocumented();
    const missing = surface.commands.flatMap(({ command, aliases, options }) => {
      const found = known.get(command);
      if (found === undefined) return undocumented.includes(command) ? [] : [command];
      const names = new Set([...found.aliases, ...found.options.flatMap((each) => each.names)]);
      const wanted = [...aliases, ...options.flatMap((each) => each.match(/--?[\w-]+/g) ?? [])];
      return wanted.filter((name) => !names.has(name)).map((name) => `${command} ${name}`);
    });
    assert.deepEqual(missing, []);
  });

  test("every agent is there, with its parameters and actions", () => {
    const known = new Map(
      listBuiltInResourceAgents().map((agent) => [resourceAgentName(agent), agent.metadata]),
    );
    const missing = surface.agents.flatMap(({ agent, parameters = [], actions = [] }) => {
      const found = known.get(agent);
      if (found === undefined) return [agent];
      const names = [...found.parameters, ...found.actions].map(({ name }) => name);
      return [...parameters, ...actions]
        .filter((name) => !names.includes(name))
        .map((name) => `${agent} ${name}`);
    });
    assert.deepEqual(missing, []);
  });
});

suite("records in /run of earlier releases, which an upgraded agent reads", () => {
  for (const path of listNamed("ownership.json")) {
    test(`${path} is read with its addresses`, () => {
      const { found } = new RecordFile(join(KEPT, dirname(path)), assert.fail);
      const { addresses, unmanaged, tookOver } = asObject(readJson(path));
      assert.deepEqual(lost({ addresses, unmanaged, tookOver }, found), []);
    });
  }

  for (const path of listNamed("drains.json")) {
    test(`${path} is read whole`, () => {
      const { format: _, ...stored } = asObject(readJson(path));
      assert.deepEqual(
        lost(stored, new DrainStore(join(KEPT, dirname(path)), assert.fail).record),
        [],
      );
    });
  }
});

suite("records in etcd of earlier releases", () => {
  for (const path of listNamed("etcd.txt")) {
    test(`${path} is read whole`, () => {
      const lines = readFileSync(join(KEPT, path), "utf8").trim().split("\n");
      const [own = "", ownText = "", peer = "", peerText = ""] = lines;
      const kvs = [
        { key: btoa(own), value: btoa(ownText) },
        { key: btoa(peer), value: btoa(peerText) },
      ];
      const text = JSON.stringify({ responses: [{ response_range: { kvs } }] });
      const answer = parseEtcdAnswer(text, { own, peer });
      assert.ok(answer.kind === "answered");
      // etcd compares the bytes before it lets the agent replace a record.
      const query = encodeEtcdQuery({ expected: answer.records, write: {} }, { own, peer });
      const { compare } = JSON.parse(query);
      assert.deepEqual(lost(kvs, compare), []);
    });
  }
});
