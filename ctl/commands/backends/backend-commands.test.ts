import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Command, ServerBackends } from "../../../agent/core/model/index.ts";
import type { BackendMode, ListedBackend } from "../../../base/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

interface Given {
  readonly server?: string;
  /** What differs from a backend that is enabled and up, by its name. */
  readonly members?: Readonly<Record<string, Partial<ListedBackend>>>;
  readonly peer?: "garbled" | "offline";
  readonly answer?: boolean;
}

const GROUPS = { shop: ["app1:80", "app2:80"], api: ["app1:81", "app3:81"] };
const [, PEER = ""] = EXAMPLE_STATUS.nodes.map(({ name }) => name);

/** Runs a command against a mock of two agents whose servers follow every order. */
async function run(line: string, { server = "httpd", members = {}, peer, answer }: Given = {}) {
  const orders: Record<string, BackendMode> = {};
  const given: string[] = [];
  const list = (): ServerBackends => ({
    ...{ resource: "web", server, isRunning: true, orders, problem: "" },
    setup: { path: "/etc/httpd/conf.d/lb-cluster-backends.conf", text: "<Location>\n" },
    groups: Object.entries(GROUPS).map(([group, places]) => ({
      name: group,
      paths: [`/${group}`],
      members: places.map((place) => {
        const [name, [host = "", port]] = [`${group}/${place}`, place.split(":")];
        const usual = {
          name,
          host,
          port: Number(port),
          mode: "ready",
          control: "orders",
          health: "up",
        } as const;
        return {
          ...usual,
          address: place,
          ...members[name],
          ...(orders[name] && { mode: orders[name] }),
        };
      }),
    })),
  });
  const nodes = EXAMPLE_STATUS.nodes.map((one) => ({
    ...one,
    isOnline: one.name !== PEER || peer !== "offline",
  }));
  const agent = {
    getStatus: async () => ({ ...EXAMPLE_STATUS, nodes }),
    query: async (node: string) =>
      JSON.stringify(node === PEER && peer === "garbled" ? [{ groups: 1 }] : [list()]),
    runCommand: async (command: Command) => {
      if (command.kind !== "orderBackends") return assert.fail(command.kind);
      for (const name of command.names) orders[name] = command.mode;
      given.push(...command.names);
      return [];
    },
  };
  const ask = answer === undefined ? undefined : async () => answer;
  return { ...(await runWithAgent(`backend ${line}`, agent, {}, ask)), given };
}

suite("lbctl backend", () => {
  const down: Given = { members: { "shop/app2:80": { health: "down" } } };
  const fixed: Given = { members: { "shop/app1:80": { control: "files", mode: "maint" } } };
  const lines: Given = { members: { "shop/app1:80": { control: "lines" } } };
  const nginx: Given = { server: "nginx", members: { "shop/app1:80": { control: "files" } } };
  const rows: readonly (readonly [string, string, Given, readonly string[] | RegExp])[] = [
    ["takes a whole name", "disable shop/app1:80", {}, ["shop/app1:80"]],
    ["takes an address", "drain http://APP1:81/", {}, ["api/app1:81"]],
    [
      "takes a host for its backends in all groups",
      "drain app1",
      {},
      ["shop/app1:80", "api/app1:81"],
    ],
    ["changes nothing if one name is wrong", "disable app1 app9", {}, /'app9' does not exist/],
    ["takes no group", "disable shop", {}, /a group, expected one of shop\/app1:80/],
    [
      "refuses a name that several hosts have",
      "drain app1:80",
      { members: { "api/app3:81": { name: "api/app1:80" } } },
      /several hosts/,
    ],
    [
      "asks for a group's last backends",
      "drain app1 app2",
      {},
      /shop would have no working.*--yes/s,
    ],
    [
      "does not count a backend that is down",
      "disable app1:80",
      down,
      /shop would have no working/,
    ],
    [
      "takes no for an answer",
      "disable app1:80",
      { ...down, answer: false },
      /nothing was changed/,
    ],
    ["takes yes for an answer", "disable app1:80", { ...down, answer: true }, ["shop/app1:80"]],
    ["takes --yes for an answer", "disable app1:80 --yes", down, ["shop/app1:80"]],
    ["changes nothing in a plan", "disable app1:80 --plan", down, []],
    ["does not enable what the files disable", "enable app1", fixed, /the files have taken it out/],
    ["leaves alone what the files disable", "disable app1", fixed, ["api/app1:81"]],
    ["shows the lines that httpd lacks", "drain app1:80 --plan", lines, []],
    ["says what to edit for nginx", "drain app1:80", nginx, /add "down" to its server line/],
    ["orders while the peer is offline", "drain app3", { peer: "offline" }, ["api/app3:81"]],
    ["refuses a bad option before any order", "drain app3 --wait=soon", {}, /'soon'/],
  ];
  for (const [rule, line, given, expected] of rows) {
    test(rule, async () => {
      const ran = await run(line, given);
      if (expected instanceof RegExp) assert.match(ran.err, expected);
      assert.deepEqual(
        [ran.exitCode, ran.given],
        expected instanceof RegExp ? [2, []] : [0, expected],
        ran.err,
      );
    });
  }

  test("--wait fails while a request is open", async () => {
    const { exitCode, err } = await run("disable app3 --wait=0", {
      members: { "api/app3:81": { open: 2 } },
    });
    assert.deepEqual([exitCode, /still has 2 open/.test(err)], [1, true]);
  });

  test("an answer of the peer in another form is reported, and not used", async () => {
    const { out, exitCode } = await run("list", { peer: "garbled" });
    assert.deepEqual([exitCode, /enabled, up +unknown.*unknown form/s.test(out)], [0, true]);
  });

  test("the list has each backend with its state on both hosts", async () => {
    const { out } = await run("list", { ...down, peer: "offline" });
    assert.match(
      out,
      /^shop \(\/shop\)\n +shop.app1:80 +enabled, up +unknown\n +shop.app2:80 +enabled, DOWN/m,
    );
    const { backends } = JSON.parse((await run("enable app3 --output-format json")).out);
    assert.deepEqual(backends[0].hosts[1], {
      node: PEER,
      state: "enabled",
      health: "up",
      open: null,
    });
  });
});
