import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import fc from "fast-check";
import { suite, test } from "mocha";
import { addressFamily, canonicalAddress, isMulticast } from "../../../base/index.ts";
import type { ClusterConfig } from "../../core/model/index.ts";
import {
  encodeClusterFile,
  findLocalNode,
  multicastGroupOf,
  parseClusterFile,
} from "./cluster-file.ts";
import { encodeJoinToken, parseJoinToken } from "./join-token.ts";

const DOCUMENT = {
  name: "webcluster",
  nodes: [
    { id: 1, name: "ip1", addresses: ["192.168.33.18"] },
    { id: 2, name: "ip2", addresses: ["192.168.33.19"] },
  ],
};

function parsed(document: unknown): ClusterConfig {
  const file = parseClusterFile(document);
  if (file.kind === "config") return file.config;
  return assert.fail(JSON.stringify(file.problems));
}

suite("cluster.yaml", () => {
  test("names and addresses are enough", () => {
    assert.deepEqual(parsed(DOCUMENT), {
      clusterName: "webcluster",
      nodes: DOCUMENT.nodes,
      transport: "udpu",
      multicastGroup: null,
      port: 5405,
      profile: "lan",
      tokenTimeoutMs: 1000,
      quorum: { isTwoNode: true, votesExpected: 1, waitsForAll: false, aloneAfterMs: 5000 },
    });
  });

  test("the text says what was configured, and is the same for the same configuration", () => {
    const config = parsed({ ...DOCUMENT, transport: "udp", profile: "fast", port: 6000 });
    const text = encodeClusterFile(config);
    const lines = text.split("\n").filter((line) => !line.trim().startsWith("#"));
    assert.deepEqual(lines, [
      'name: "webcluster"',
      "nodes:",
      "  - id: 1",
      '    name: "ip1"',
      '    addresses: ["192.168.33.18"]',
      "  - id: 2",
      '    name: "ip2"',
      '    addresses: ["192.168.33.19"]',
      "transport: udp",
      `multicast_group: ${JSON.stringify(multicastGroupOf("webcluster", 4))}`,
      "port: 6000",
      "profile: fast",
      "quorum:",
      "  two_node: 1",
      "  expected_votes: 1",
      "  wait_for_all: 0",
      "",
    ]);
    assert.equal(encodeClusterFile(config), text);
    assert.ok(text.split("\n").every((line) => line.length <= 100));
  });

  test("a profile that another line overrules is noted, and never written", () => {
    const overruled = parsed({ ...DOCUMENT, profile: "vm", token_timeout_ms: 1000 });
    assert.equal(overruled.isProfileOverruled, true);
    assert.doesNotMatch(encodeClusterFile(overruled), /^profile/m);
    assert.equal(parsed({ ...DOCUMENT, token_timeout_ms: 3000 }).isProfileOverruled, undefined);
  });

  const node = (difference: object) => [{ ...DOCUMENT.nodes[0], ...difference }, DOCUMENT.nodes[1]];
  const refusals = [
    ["nothing", null, "cluster.yaml"],
    ["a text", "web", "cluster.yaml"],
    ["an unknown field", { ...DOCUMENT, tokn: 5 }, "cluster.yaml"],
    ["no name", { nodes: DOCUMENT.nodes }, "name"],
    ["a name with a blank", { ...DOCUMENT, name: "a b" }, "name"],
    ["one node", { ...DOCUMENT, nodes: [DOCUMENT.nodes[0]] }, "nodes"],
    ["the same name twice", { ...DOCUMENT, nodes: node({ name: "ip2" }) }, "nodes"],
    ["the same id twice", { ...DOCUMENT, nodes: node({ id: 2 }) }, "nodes"],
    ["id 3", { ...DOCUMENT, nodes: node({ id: 3 }) }, "nodes[0].id"],
    ["no address", { ...DOCUMENT, nodes: node({ addresses: [] }) }, "nodes[0].addresses"],
    ["a name as address", { ...DOCUMENT, nodes: node({ addresses: ["ip1"] }) }, "node ip1"],
    ["a group as address", { ...DOCUMENT, nodes: node({ addresses: ["239.1.1.1"] }) }, "node ip1"],
    [
      "one address for both",
      { ...DOCUMENT, nodes: node({ addresses: ["192.168.33.19"] }) },
      "node ip2",
    ],
    ["two families on a link", { ...DOCUMENT, nodes: node({ addresses: ["fd00::1"] }) }, "link 0"],
    [
      "two links against one",
      { ...DOCUMENT, nodes: node({ addresses: ["192.168.33.18", "10.0.0.1"] }) },
      "nodes",
    ],
    ["transport tcp", { ...DOCUMENT, transport: "tcp" }, "transport"],
    ["a group without multicast", { ...DOCUMENT, multicast_group: "239.1.1.1" }, "multicast_group"],
    [
      "a group that is none",
      { ...DOCUMENT, transport: "udp", multicast_group: "10.0.0.1" },
      "multicast_group",
    ],
    ["port 65535", { ...DOCUMENT, port: 65_535 }, "port"],
    ["a port as text", { ...DOCUMENT, port: "5405" }, "port"],
    ["profile turbo", { ...DOCUMENT, profile: "turbo" }, "profile"],
    ["token 50", { ...DOCUMENT, token_timeout_ms: 50 }, "token_timeout_ms"],
    ["two_node 2", { ...DOCUMENT, quorum: { two_node: 2 } }, "quorum.two_node"],
    [
      "a timeout while waiting for all",
      { ...DOCUMENT, quorum: { wait_for_all: 1, quorum_timeout_ms: 5 } },
      "quorum.quorum_timeout_ms",
    ],
  ] as const;
  for (const [name, document, path] of refusals) {
    test(`refused: ${name}`, () => {
      const file = parseClusterFile(document);
      assert.ok(file.kind === "refused");
      assert.ok(
        file.problems.some((problem) => problem.path === path),
        JSON.stringify(file),
      );
    });
  }

  for (const address of ["127.0.0.1", "0.0.0.0", "255.255.255.255", "::1", "::", "fe80::18"]) {
    test(`refused: a node at ${address}, where the other host cannot reach it`, () => {
      const nodes = DOCUMENT.nodes.map((node) => ({ ...node, addresses: [address] }));
      const file = parseClusterFile({ ...DOCUMENT, nodes });
      assert.ok(file.kind === "refused");
      assert.deepEqual([file.problems[0]?.path, file.problems[0]?.found], ["node ip1", address]);
    });
  }

  test("a bare address where a list belongs is shown, once", () => {
    const [first, second] = DOCUMENT.nodes;
    const nodes = [{ ...first, addresses: "192.168.33.18" }, second];
    const file = parseClusterFile({ ...DOCUMENT, nodes });
    assert.ok(file.kind === "refused");
    assert.deepEqual(
      file.problems.map(({ path, found }) => [path, found]),
      [["nodes[0].addresses", '"192.168.33.18"']],
    );
  });

  test("all problems are reported at once", () => {
    const file = parseClusterFile({ ...DOCUMENT, port: 0, profile: "x", quorum: { a: 1 } });
    assert.ok(file.kind === "refused");
    assert.deepEqual(
      file.problems.map(({ path }) => path),
      ["profile", "port", "quorum"],
    );
  });

  const witnesses = [
    ["https://etcd.example", "https://etcd.example:2379"],
    ["https://etcd.example:8443/", "https://etcd.example:8443"],
    ["https://etcd.example:443", "https://etcd.example:443"],
    ["https://[fd00::30]:443/", "https://[fd00::30]:443"],
    ["https://[fd00::443]", "https://[fd00::443]:2379"],
  ] as const;
  for (const [host, stored] of witnesses) {
    test(`the witness ${host} is asked at ${stored}`, () => {
      const { witness } = parsed({ ...DOCUMENT, quorum: { device: { model: "etcd", host } } });
      assert.deepEqual(witness?.hosts, [stored]);
    });
  }

  test("no document at all makes it throw", () => {
    fc.assert(
      fc.property(fc.anything(), (document) => {
        parseClusterFile(document);
        parseClusterFile({ ...DOCUMENT, nodes: document, quorum: document });
      }),
    );
  });
});

suite("addresses", () => {
  const rows = [
    ["192.168.33.18", 4],
    ["0.0.0.0", 4],
    ["256.1.1.1", null],
    ["1.2.3", null],
    ["01.2.3.4", null],
    ["::1", 6],
    ["::", 6],
    ["fd00::1:2", 6],
    ["1:2:3:4:5:6:7:8", 6],
    ["1:2:3:4:5:6:7::", 6],
    ["1:2:3:4:5:6:7:8:9", null],
    ["1::2::3", null],
    ["fd00:::1", null],
    [":::", null],
    ["1:2:3:4:5:6:7:8::", null],
    [":1::2", null],
    ["1::2:", null],
    ["fe80::1%eth0", null],
    ["12345::", null],
    ["localhost", null],
    ["", null],
  ] as const;
  for (const [text, family] of rows) {
    test(`"${text}" is of family ${family}`, () => assert.equal(addressFamily(text), family));
  }

  test("an IPv6 group has ff as its first byte, not only as its first digits", () => {
    const texts = ["ff15::1", "FF02::1", "ff::1", "ff5::1"];
    assert.deepEqual(texts.filter(isMulticast), ["ff15::1", "FF02::1"]);
  });

  test("two spellings of one address are the same", () => {
    assert.equal(canonicalAddress("FD00:0:0::0001"), canonicalAddress("fd00::1"));
    assert.notEqual(canonicalAddress("fd00::1"), canonicalAddress("fd00:1::"));
  });
});

suite("which node a host is", () => {
  const config = parsed(DOCUMENT);
  const rows = [
    ["by name and address", { hostName: "ip1", addresses: ["192.168.33.18"] }, "ip1"],
    ["by address alone", { hostName: "lb-two", addresses: ["10.0.0.1", "192.168.33.19"] }, "ip2"],
    ["by name alone", { hostName: "ip2.example.org", addresses: [] }, "ip2"],
    [
      "by name, with both addresses",
      { hostName: "ip2", addresses: ["192.168.33.18", "192.168.33.19"] },
      "ip2",
    ],
    ["neither", { hostName: "other", addresses: ["10.0.0.1"] }, null],
    ["name and address apart", { hostName: "ip1", addresses: ["192.168.33.19"] }, null],
    [
      "both addresses, no name",
      { hostName: "other", addresses: ["192.168.33.18", "192.168.33.19"] },
      null,
    ],
  ] as const;
  for (const [name, host, expected] of rows) {
    test(`${name}: ${expected}`, () => {
      const found = findLocalNode(config, host);
      assert.equal("code" in found ? null : found.name, expected);
    });
  }
});

suite("join token", () => {
  const texts = { config: "name: ä\n", authkey: `${"0f".repeat(32)}\n` };

  test("it carries both files to the byte, in one line", () => {
    const token = encodeJoinToken(texts);
    assert.match(token, /^lbc2:[\w-]+:[0-9a-f]{8}$/);
    assert.deepEqual(parseJoinToken(`${token}\n`), texts);
    const rotating = { ...texts, authkey: `${"0f".repeat(32)}\n${"a7".repeat(48)}\n` };
    assert.deepEqual(parseJoinToken(encodeJoinToken(rotating)), rotating);
  });

  test("that of a new cluster takes two rows of a terminal", () => {
    const nodes = ["gate1", "gate2"].map((name, index) => {
      return { id: index + 1, name, addresses: [`10.20.30.4${index + 1}`] };
    });
    const usual = { ...texts, config: encodeClusterFile(parsed({ name: "edge", nodes })) };
    const token = encodeJoinToken(usual);
    assert.ok(token.length <= 160, `${token.length} characters`);
    assert.deepEqual(parseJoinToken(token), usual);
  });

  test("the long form is read, and a key file written by hand goes as it is", () => {
    const body = Buffer.from(JSON.stringify([texts.config, texts.authkey])).toString("base64url");
    const sum = createHash("sha256").update(body).digest("hex").slice(0, 8);
    assert.deepEqual(parseJoinToken(`lbc1:${body}:${sum}`), texts);
    const byHand = { ...texts, authkey: `${"0F".repeat(32)}\r\n` };
    assert.deepEqual(parseJoinToken(encodeJoinToken(byHand)), byHand);
  });

  test("one that was cut off or changed is refused, and never repeated", () => {
    const token = encodeJoinToken(texts);
    for (const bad of ["", "lbc2:", "lbc1:", token.slice(0, -1), token.slice(0, 40), `x${token}`]) {
      const found = parseJoinToken(bad);
      assert.ok("code" in found);
      assert.equal(found.code, "bad-token");
    }
    const sum = createHash("sha256").update("AAAA").digest("hex").slice(0, 8);
    for (const form of ["lbc1", "lbc2"]) {
      assert.ok("code" in parseJoinToken(`${form}:AAAA:${sum}`), form);
    }
  });
});
