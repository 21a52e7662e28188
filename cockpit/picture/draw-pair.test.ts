import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Box, describePair, fitText, layOutPair } from "./draw-pair.ts";
import type { GroupView, HostView, ItemView, PairView } from "./view-pair.ts";

const item = (id: string): ItemView => ({ id, note: "", tone: "good" });

function host(name: string, items: readonly ItemView[]): HostView {
  const isServing = items.length > 0;
  const duty = isServing ? "active" : "ready to take over";
  return { name, state: "online", tone: "good", duty, dutyTone: "good", isServing, items };
}

function group(name: string): GroupView {
  return { name, state: "FAILING", tone: "bad", members: ["192.0.2.7:80"], count: 1 };
}

const PAIR: PairView = {
  clients: { tone: "warning", words: "Some clients are not served", label: "some clients fail" },
  backends: { node: "ip1", groups: [group("app"), group("api")] },
  hosts: [host("ip1", [item("vip"), item("web")]), host("ip2", [])],
  links: [
    { name: "link 0", isUp: true },
    { name: "link 1", isUp: false },
  ],
  witness: { name: "witness", isUp: true },
  nowhere: [{ id: "mail", note: "stopped", tone: "bad" }],
  hasAddress: true,
};

function overlap(a: Box, b: Box): boolean {
  const isBeside = a.x + a.width <= b.x || b.x + b.width <= a.x;
  return !isBeside && a.y + a.height > b.y && b.y + b.height > a.y;
}

suite("the picture of the pair", () => {
  for (const width of [260, 326, 619, 620, 930, 1566]) {
    test(`in ${width} pixels nothing lies on another thing, or outside`, () => {
      const { height, clients, hosts, backends, nowhere } = layOutPair(PAIR, width);
      const boxes = [clients, ...hosts, ...backends.cells, nowhere];
      for (const [index, box] of boxes.entries()) {
        assert.ok(box.x >= 0 && box.x + box.width <= width, `${JSON.stringify(box)} in ${width}`);
        assert.ok(box.y >= 0 && box.y + box.height <= height, JSON.stringify(box));
        const others = boxes.slice(index + 1);
        assert.ok(!others.some((other) => overlap(box, other)), JSON.stringify(boxes));
      }
    });
  }

  test("of many resources it shows some, and stays small", () => {
    const many = Array.from({ length: 40 }, (_none, index) => item(`vip-${index}`));
    const hosts = [host("ip1", many), host("ip2", [])];
    const { height } = layOutPair({ ...PAIR, backends: null, hosts }, 900);
    assert.ok(height < 700, String(height));
  });

  test("of many groups of backends it shows some, within their frame", () => {
    const groups = Array.from({ length: 128 }, (_none, index) => group(`app-${index}`));
    const { box, cells } = layOutPair({ ...PAIR, backends: { node: "ip1", groups } }, 900).backends;
    assert.equal(cells.length, 12);
    assert.ok(cells.every(({ y, height }) => y > box.y && y + height <= box.y + box.height));
  });

  test("its label tells everything that is in it", () => {
    assert.deepEqual(describePair(PAIR).split(". "), [
      "Clients reach ip1",
      "Some clients are not served",
      "ip1: online, active, runs vip, web",
      "ip2: online, ready to take over, runs nothing",
      "link 0 is up",
      "link 1 is down",
      "witness is up",
      "Backends of app: FAILING, 192.0.2.7:80",
      "Backends of api: FAILING, 192.0.2.7:80",
      "mail runs on no host: stopped",
    ]);
  });

  test("a name that has no room is cut", () => {
    assert.equal(fitText("virtual_ip", 100), "virtual_ip");
    assert.equal(fitText("an-address-with-a-long-name", 100), "an-address-…");
  });
});
