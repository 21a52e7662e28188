import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type {
  CheckedBackend,
  Command,
  NodeQuery,
  ReportedBackend,
  ServerBackends,
} from "../../../agent/core/model/index.ts";
import type { BackendMode } from "../../../base/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

interface Given {
  readonly server?: string;
  /** What differs from a backend that is enabled and up, by its name. */
  readonly members?: Readonly<Record<string, Partial<ReportedBackend>>>;
  readonly peer?: "garbled" | "offline";
  readonly answer?: boolean;
  /** The results of the health checks, one for each round; the last one repeats. */
  readonly checks?: readonly Partial<CheckedBackend>[];
  /** The servers follow no order, for this reason. */
  readonly problem?: string;
  readonly broughtFiles?: readonly string[];
}

const GROUPS = { shop: ["app1:80", "app2:80"], api: ["app1:81", "app3:81"] };
const [, PEER = ""] = EXAMPLE_STATUS.nodes.map(({ name }) => name);

/** Runs a command against a mock of two agents whose servers follow every order. */
async function run(line: string, more: Given = {}) {
  const { server = "httpd", members = {}, peer, answer, problem = "", broughtFiles = [] } = more;
  const checks = [...(more.checks ?? [{}])];
  const reasons: Record<string, string> = {};
  const orders: Record<string, BackendMode> = {};
  const given: string[] = [];
  const list = (): ServerBackends => ({
    ...{ resource: "web", server, isRunning: true, orders, problem },
    ...{ reasons, broughtFiles, countsConnections: true },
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
          isChecked: true,
        } as const;
        return {
          ...usual,
          address: place,
          ...members[name],
          ...(orders[name] && problem === "" && { mode: orders[name] }),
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
    query: async (node: string, query: NodeQuery) => {
      if (node === PEER && peer === "garbled") return '[{"groups":1}]';
      if (query.kind !== "backendChecks") return JSON.stringify([list()]);
      const usual = { resource: "web", result: "passed", by: "server", problem: "", lagMs: 0 };
      const check = node === PEER && checks.length > 1 ? checks.shift() : checks[0];
      return JSON.stringify(query.names.map((name) => ({ ...usual, name, ...check })));
    },
    runCommand: async (command: Command) => {
      if (command.kind !== "orderBackends") return assert.fail(command.kind);
      for (const name of command.names) orders[name] = command.mode;
      for (const name of command.names) reasons[name] = command.reason ?? "";
      given.push(...command.names);
      return [];
    },
  };
  const ask = answer === undefined ? undefined : async () => answer;
  return { ...(await runWithAgent(`backend ${line}`, agent, {}, ask)), given, orders, reasons };
}

suite("lbctl backend", () => {
  const down: Given = { members: { "shop/app2:80": { health: "down" } } };
  const fixed: Given = { members: { "shop/app1:80": { control: "files", mode: "maint" } } };
  const lines: Given = { members: { "shop/app1:80": { control: "lines" } } };
  const nginx: Given = {
    server: "nginx",
    members: { "shop/app1:80": { control: "files", place: "/etc/nginx/a.conf:7" } },
  };
  const app1 = (more: Partial<ReportedBackend>): Given => ({ members: { "shop/app1:80": more } });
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
    ["says what to edit for nginx", "disable app1:80", nginx, /Add "down" to .etc.nginx.a.conf:7/],
    [
      "says that the checkout is to be edited",
      "disable app1:80",
      { ...nginx, broughtFiles: ["/etc/nginx/a.conf"] },
      /checkout's copy of .etc.nginx.a.conf:7.*--from/,
    ],
    ["does not drain for nginx", "drain app1:80 --wait", nginx, /cannot drain/],
    ["does not count a weight of 0", "disable app2", app1({ weight: 0 }), /no working backend/],
    [
      "takes an IP address for all names that have it",
      "drain 10.0.0.1",
      {
        members: {
          "shop/app1:80": { ips: ["10.0.0.1", "::1"] },
          "api/app3:81": { ip: "10.0.0.1" },
        },
      },
      ["shop/app1:80", "api/app3:81"],
    ],
    ["takes it with a port", "drain [::1]:80", app1({ ips: ["::1"] }), ["shop/app1:80"]],
    [
      "does not take one address for a name that has several",
      "drain 10.0.0.1",
      app1({ ips: ["10.0.0.1", "10.0.0.2"] }),
      /does not exist/,
    ],
    ["counts a backup", "disable app2", app1({ isBackup: true }), ["shop/app2:80"]],
    [
      "does not count one that tracks the chosen one",
      "disable app2",
      app1({ tracks: "shop/app2:80" }),
      /no working backend/,
    ],
    [
      "does not enable one that tracks a disabled one",
      "enable app3",
      { members: { "shop/app1:80": { mode: "maint" }, "api/app3:81": { tracks: "shop/app1:80" } } },
      /it tracks shop.app1:80/,
    ],
    ["refuses an idle time beyond the limit", "drain app3 --idle 90 --wait", {}, /--wait=240/],
    ["refuses a check that is no path", "enable app3 --health health", {}, /'health': expected/],
    ["refuses a long reason", `drain app3 --reason ${"x".repeat(201)}`, {}, /at most 200/],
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

  const rewrite = app1({ routes: [{ text: "RewriteRule at a.conf:3", isToSamePort: true }] });
  const otherPort = app1({ routes: [{ text: "ProxyPass at a.conf:3", isToSamePort: false }] });
  const twin = app1({ routes: [{ text: "api", isToSamePort: true, backend: "api/app1:81" }] });
  const failing = { result: "failed", problem: "answered 503" } as const;
  const one = "shop/app1:80";
  /** The exit status, the mode that is ordered in the end, and what is said. */
  const effects: readonly (readonly [string, Given, number, BackendMode | undefined, RegExp])[] = [
    [
      `disable ${one} --wait=0`,
      app1({ open: 2, heldBy: ["httpd 7"] }),
      1,
      "maint",
      /2 open.*httpd 7/,
    ],
    [`disable ${one} --wait=1`, app1({ open: 2 }), 1, "maint", /^Waiting: .* still has 2 open/],
    [`drain ${one} --wait=2 --idle 1`, app1({ idleSeconds: 0 }), 1, "drain", /0 s ago/],
    [`drain ${one} --wait --idle 9`, app1({ idleSeconds: 9 }), 0, "drain", /last request 9 s ago/],
    [`disable ${one}`, rewrite, 0, "maint", /^Warning: app1:80 is still reachable through Rewrite/],
    [`disable ${one} --wait`, rewrite, 1, "maint", /holds, but app1:80 is still reachable/],
    [`disable ${one} --wait --force`, rewrite, 0, "maint", /still reachable in other ways/],
    [`disable ${one} --wait`, otherPort, 0, "maint", /^shop.app1:80 is disabled/],
    ["disable app1 --wait", otherPort, 1, "maint", /app1 is still reachable through ProxyPass/],
    [`disable ${one} --wait`, twin, 1, "maint", /still reachable through api/],
    ["disable app1 --wait", twin, 0, "maint", /^shop.app1:80 is disabled/],
    ["drain app1", app1({ obstacle: "nbproc" }), 1, undefined, /nothing was changed.*nbproc/],
    ["enable app1", app1({ obstacle: "nbproc" }), 0, "ready", /is enabled/],
    ["disable app1", app1({ harm: "it cuts" }), 1, undefined, /it cuts.*--force/],
    ["disable app1 --force", app1({ harm: "it cuts" }), 0, "maint", /is disabled/],
    [`enable ${one} --wait=0`, { checks: [failing] }, 1, undefined, /answered 503/],
    [`enable ${one} --health /up`, { checks: [failing] }, 1, undefined, /answered 503/],
    [
      `enable ${one} --wait`,
      { checks: [failing, {}] },
      0,
      "ready",
      /^Waiting.*passes the server's/s,
    ],
    [`enable ${one} --wait`, { checks: [{ by: "port" }] }, 0, "ready", /only its port was checked/],
    [`enable ${one} --wait=0`, { checks: [{ lagMs: 9000 }] }, 1, undefined, /before its restart/],
    [`enable ${one} --wait`, { checks: [failing, { lagMs: 9e6 }] }, 0, "ready", /is enabled/],
    [`enable ${one} --wait`, { checks: [{ result: "impossible" }] }, 1, undefined, /--health port/],
    [`check ${one}`, { checks: [failing] }, 1, undefined, /answered 503/],
    [`check ${one}`, {}, 0, undefined, /passes/],
    [`disable ${one} --wait=0`, nginx, 1, undefined, /Add "down".*is not disabled on/s],
    [
      `disable ${one} --wait=0`,
      app1({ control: "files", mode: "maint", open: 1 }),
      1,
      undefined,
      /1 open/,
    ],
  ];
  for (const [line, given, exitCode, mode, says] of effects) {
    test(`${line} with ${JSON.stringify(given)} exits with ${exitCode}`, async () => {
      const ran = await run(line, given);
      assert.match(`${ran.err}${ran.out}`, says);
      assert.deepEqual([ran.exitCode, ran.orders[one]], [exitCode, mode], ran.err);
    });
  }

  test("an order that a server refuses is taken back", async function () {
    this.timeout(120_000);
    const { exitCode, err, orders } = await run("disable app3", { problem: "the answer is 403" });
    assert.deepEqual([exitCode, orders], [1, { "api/app3:81": "ready" }]);
    assert.match(err, /taken back.*403/);
  });

  test("an order has its reason", async () => {
    const { out } = await run("drain app3 --reason disks --output-format json");
    assert.equal(JSON.parse(out).backends[0].reason, "disks");
  });

  test("the list shows open ports, weights, backups and other routes", async () => {
    const facts = { isChecked: false, weight: 3, isBackup: true, mode: "maint" } as const;
    const { out } = await run("list", app1({ ...facts, ...rewrite.members?.[one] }));
    assert.match(
      out,
      /app1:80 +3, backup +disabled in part, port open.*\n +still reachable through Rew/,
    );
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
      idleSeconds: null,
    });
  });
});
