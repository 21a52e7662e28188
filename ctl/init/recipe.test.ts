import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { encodeClusterFile, parseJoinToken } from "../../agent/wire/index.ts";
import { CtlError } from "../ctl-error.ts";
import { makeAuthkey, makeAuthkeyHex, parseConfigText } from "../host/cluster-texts.ts";
import { makeClusterConfig } from "../parse/parse-setup.ts";
import { openGreeting, provisionalName, renameNode, sealGreeting } from "./greet-peer.ts";
import { encodeJoinLine, listNeeds, parseJoinLine, withAccess } from "./recipe.ts";

const RECIPE = {
  from: "ip1",
  servers: [],
  addresses: [{ id: "virtual_ip", ip: "192.0.2.20", nic: "eth0" }],
  witnessCa: "",
};

function textsWith(own: string, peer: string) {
  const nodes = [
    { name: "ip1", addresses: [own] },
    { name: provisionalName(peer), addresses: [peer] },
  ];
  const config = makeClusterConfig("web", nodes, { waitsForAll: false });
  return { config: encodeClusterFile(config), authkey: makeAuthkey() };
}

suite("init: what the hosts tell each other", () => {
  const texts = textsWith("192.0.2.18", "192.0.2.19");
  const line = encodeJoinLine(texts, RECIPE);

  test("the line carries the files and the recipe, and cluster join reads it too", () => {
    assert.deepEqual(parseJoinLine(` ${line}\r`), { texts, recipe: RECIPE });
    assert.deepEqual(parseJoinToken(line), texts);
  });

  test("UDP ports follow the parts that release 0.7.0 reads, and change none of them", () => {
    const recipe = { ...RECIPE, udpPorts: [443] };
    const longer = encodeJoinLine(texts, recipe);
    assert.deepEqual(parseJoinLine(longer), { texts, recipe });
    assert.ok(longer.startsWith(`${line}:`));
  });

  test("the firewall follows the parts that release 0.9.0 reads, and takes its ports out", () => {
    const server = { id: "web", name: "nginx", parameters: {}, statusFile: "", needs: [] };
    const servers = [{ ...server, certificates: [], ports: [80, 443], bindsAddress: false }];
    const some = { surely: "10.0.0.1", possibly: "10.0.0.1" };
    const limits = [{ need: "80/tcp", place: "IPv4", now: some, later: some, rules: [] }];
    const access = { needs: ["80/tcp", "443/tcp", "443/udp"], places: ["IPv4"], limits };
    const recipe = withAccess({ ...RECIPE, servers }, access);
    assert.deepEqual(listNeeds(recipe), ["443/tcp", "443/udp"]);
    const longer = encodeJoinLine(texts, recipe);
    assert.deepEqual(parseJoinLine(longer), { texts, recipe });
    const { access: _access, ...older } = recipe;
    assert.ok(longer.startsWith(`${encodeJoinLine(texts, older)}:`));
  });

  test("a line that is cut anywhere is refused, and not quoted", () => {
    for (let length = 0; length < line.length; length += 1) {
      assert.throws(
        () => parseJoinLine(line.slice(0, length)),
        (error) => error instanceof CtlError && !error.message.includes(line.slice(5, 13)),
      );
    }
  });

  for (const [own, peer] of [
    ["192.0.2.18", "192.0.2.19"],
    ["2001:db8::18", "2001:db8::19"],
  ] as const) {
    test(`the node at ${peer} gets its name, and keeps its address`, async () => {
      const renamed = renameNode(textsWith(own, peer).config, provisionalName(peer), "ip2");
      const { nodes } = await parseConfigText(renamed);
      assert.deepEqual(nodes[1], { id: 2, name: "ip2", addresses: [peer] });
    });
  }

  test("a greeting opens only whole, and with the key of the cluster", () => {
    const key = makeAuthkeyHex();
    const answer = { kind: "answer", id: "a", call: "b", name: "ip2", isDone: false } as const;
    const packet = sealGreeting(answer, key);
    assert.deepEqual(openGreeting(packet, key), answer);
    assert.equal(openGreeting(packet, makeAuthkeyHex()), null);
    for (let length = 0; length < packet.length; length += 1) {
      assert.equal(openGreeting(packet.subarray(0, length), key), null);
    }
  });
});
