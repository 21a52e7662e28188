import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { type ClusterStatus, emptyCib, findingOf } from "../../../agent/core/model/index.ts";
import { ADDRESS_AGENT } from "../../../base/index.ts";
import { OWNERSHIP_FILE } from "../../../proto/guard-files.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { EXIT, failed, NoAccessError, unreachable } from "../../ctl-error.ts";

/** The kernel of every test machine has the first address, and lacks the second. */
const [HERE, ABSENT] = ["127.0.0.1", "192.0.2.77"];
const [ADDRESS, SERVER] = EXAMPLE_STATUS.resources;
assert.ok(ADDRESS !== undefined && SERVER !== undefined);
const NO_AGENT = unreachable("no lb-agent on this host");
const YES = [0, `active: this host holds ${HERE}`];
const NO = [1, "inactive: this host holds no virtual IP"];

const on = (...nodes: string[]) => ({ nodes, places: [] });
const vip = (address: string, ...nodes: string[]) => ({ ...ADDRESS, address, ...on(...nodes) });
const operation = (name: string, node: string, outcome: string) => ({
  ...{ resource: "virtual_ip", node, operation: name, outcome },
  ...{ status: outcome === "ok" ? 0 : -1, intervalMs: 0, callId: 1, atWallMs: 0, ranForMs: 0 },
});

suite("lbctl is-active", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "is-active-"));
  });
  teardown(() => rmSync(folder, { recursive: true }));

  function record(ips: readonly string[], more = {}): void {
    const addresses = ips.map((ip) => ({
      place: { name: ip, address: ip, ip, nic: "eth0" },
      state: "held",
    }));
    const rest = { format: 1, unmanaged: [], serverPorts: [], keeping: "always" };
    const text = JSON.stringify({ addresses, ...rest, ...more });
    writeFileSync(join(folder, OWNERSHIP_FILE), text);
  }

  function store(addresses: Readonly<Record<string, string>>): void {
    const resources = Object.entries(addresses).map(([id, ip]) => ({
      ...{ kind: "primitive", id, agent: ADDRESS_AGENT },
      ...{ parameters: { ip }, meta: {}, operations: [] },
    }));
    const content = { ...emptyCib(["p1", "p2"]), resources };
    writeFileSync(join(folder, "cib.json"), JSON.stringify({ content }));
  }

  /** The exit status, and all that is printed. */
  async function ask(agent: Partial<ClusterStatus> | Error, words = "") {
    const getStatus = async () => {
      if (agent instanceof Error) throw agent;
      return { ...EXAMPLE_STATUS, ...agent };
    };
    const folders = { LB_CLUSTER_RUN: folder, LB_CLUSTER_LIB: folder };
    const printed = await runWithAgent(`is-active ${words}`.trim(), { getStatus }, folders);
    return [printed.exitCode, printed.out, ...(printed.err === "" ? [] : [printed.err])];
  }

  test("the holder says yes, also while its server has failed", async () => {
    record([HERE]);
    const resources = [vip(HERE, "p1"), { ...SERVER, ...on(), isFailed: true }];
    assert.deepEqual(await ask({ resources }), YES);
  });

  test("a standby says no, also with a running server, or an address added by hand", async () => {
    record([]);
    for (const ip of [ABSENT, HERE])
      assert.deepEqual(await ask({ resources: [vip(ip, "p2"), SERVER] }), NO);
  });

  test("an address that has expired, or whose link is down, does not count", async () => {
    record([ABSENT]);
    assert.deepEqual(await ask({ resources: [vip(ABSENT, "p1")] }), NO);
    assert.deepEqual(await ask(NO_AGENT), NO);
  });

  test("the agent's word is enough where the guard could write no record", async () => {
    assert.deepEqual(await ask({ resources: [vip(HERE, "p1")] }), YES);
  });

  test("in maintenance, an address that was moved by hand counts where it is", async () => {
    record([], { unmanaged: [HERE, ABSENT] });
    assert.deepEqual(await ask({ resources: [vip(HERE, "p2")] }), YES);
    assert.deepEqual(await ask({ resources: [vip(ABSENT, "p1")] }), NO);
  });

  test("while both hosts have the address in a handover, one says yes", async () => {
    record([HERE]);
    const left = operation("migrate_to", "p1", "ok");
    const arrived = operation("migrate_from", "p2", "ok");
    const steps = [
      ["p1", ["p1", "p2"], [left, operation("migrate_from", "p2", "pending")]],
      ["p2", ["p2"], [left, arrived]],
      ["p2", ["p2"], [left, arrived, operation("stop", "p1", "pending")]],
    ] as const;
    for (const [owner, nodes, operations] of steps) {
      for (const localNode of ["p1", "p2"]) {
        const status = { localNode, resources: [vip(HERE, ...nodes)], operations };
        assert.deepEqual(await ask(status), localNode === owner ? YES : NO);
      }
    }
  });

  test("a host that has taken over and hears nobody cannot know", async () => {
    record([HERE], { unheard: "isolated" });
    const findings = [findingOf("own-network-silent", { node: "p1", summary: "", text: "" })];
    for (const agent of [{ resources: [vip(HERE, "p1")], findings }, NO_AGENT]) {
      const line = `unknown: this host holds ${HERE}, but may be cut off: nobody answers it`;
      assert.deepEqual(await ask(agent), [3, line]);
    }
  });

  test("the guard's record answers if the agent is down, fails or may not be asked", async () => {
    for (const error of [NO_AGENT, failed("bug"), new NoAccessError(EXIT.unreachable, "no")]) {
      record([HERE]);
      assert.deepEqual(await ask(error), YES);
      assert.deepEqual(await ask(error, HERE), YES);
      assert.deepEqual(await ask(error, ABSENT), [
        1,
        `inactive: this host does not hold ${ABSENT}`,
      ]);
      record([]);
      assert.deepEqual(await ask(error), NO);
    }
  });

  test("without an agent an id needs the stored configuration", async () => {
    record([HERE]);
    const line = "unknown: lb-agent cannot be asked for the address of vip; give the address";
    assert.deepEqual(await ask(NO_AGENT, "vip"), [3, line]);
    store({ vip: HERE, other: ABSENT });
    assert.deepEqual(await ask(NO_AGENT, "vip"), YES);
    assert.equal((await ask(NO_AGENT, "other"))[0], 1);
  });

  test("a record that is damaged, or has a newer format, gives no answer", async () => {
    for (const more of [{ format: 9 }, { serverPorts: "80" }, { unmanaged: null }]) {
      record([HERE], more);
      assert.equal((await ask(NO_AGENT))[0], EXIT.unreachable, JSON.stringify(more));
    }
  });

  test("without an agent and a record, only a missing address is certain", async () => {
    assert.deepEqual(await ask(NO_AGENT), [3, "unknown: no lb-agent on this host"]);
    store({ vip: ABSENT });
    assert.deepEqual(await ask(NO_AGENT), NO);
    store({ vip: HERE });
    assert.equal((await ask(NO_AGENT))[0], 3);
  });

  test("with one address on each host, an address, id or group chooses", async () => {
    record([HERE]);
    const resources = [vip(HERE, "p1"), { ...vip(ABSENT, "p2"), id: "b", group: "site" }];
    for (const word of ["", HERE, "virtual_ip"])
      assert.deepEqual(await ask({ resources }, word), YES);
    for (const word of [ABSENT, "b", "site"]) {
      const line = `inactive: this host does not hold ${ABSENT}`;
      assert.deepEqual(await ask({ resources }, word), [1, line]);
    }
  });

  test("beside an address on both hosts, the resource that attracts clients decides", async () => {
    record([HERE], { restoring: { restorable: [], cloned: [HERE], missing: [] } });
    const cloned = { ...vip(HERE, "p1", "p2"), clone: "both" };
    const probe = (node: string) => ({ ...vip("", node), id: "lb", agent: "ocf:a:azure-lb" });
    assert.deepEqual(await ask({ resources: [cloned] }), YES);
    assert.deepEqual(await ask({ resources: [cloned, probe("p2")] }), NO);
    assert.equal((await ask({ resources: [cloned, probe("p1")] }))[0], 0);
    assert.equal((await ask(NO_AGENT))[0], 3);
  });

  test("a pair without an address has no answer", async () => {
    const line = "unknown: the pair has no virtual IP";
    assert.deepEqual(await ask({ resources: [SERVER] }), [3, line]);
  });

  test("a server, a wrong id or a wrong address is refused, and is not a no", async () => {
    const known = `virtual_ip (${HERE})`;
    for (const word of ["webserver", "virtualip", ABSENT]) {
      const line = `Error: '${word}' is not a virtual IP of this pair, which has ${known}`;
      assert.deepEqual(await ask({ resources: [vip(HERE, "p1"), SERVER] }, word), [2, "", line]);
    }
    assert.equal((await ask({}, "a b"))[0], 2);
  });

  test("--quiet prints only why there is no answer", async () => {
    assert.deepEqual(await ask({ resources: [vip(HERE, "p1")] }, "--quiet"), [0, ""]);
    assert.deepEqual(await ask({ resources: [vip(HERE, "p2")] }, `-q ${HERE}`), [1, ""]);
    assert.deepEqual(await ask(NO_AGENT, "-q"), [3, "", "Error: no lb-agent on this host"]);
  });

  test("JSON has the same exit status", async () => {
    const [code, out] = await ask({ resources: [vip(HERE, "p2")] }, "--output-format json");
    const facts = { state: "inactive", held: [], reason: "this host holds no virtual IP" };
    assert.deepEqual([code, JSON.parse(String(out))], [1, facts]);
  });
});
