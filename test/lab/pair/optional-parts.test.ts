import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, warmCommands } from "../index.ts";
import {
  ALL_FUNCTIONS,
  findPartFailure,
  PART_FUNCTIONS,
  prepareExceptions,
  throwIn,
} from "../planted-exceptions.ts";
import { tellHaproxy } from "./deploy-servers.ts";
import {
  agentPid,
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  refused,
  untilServedBy,
  untilStatus,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const BACKEND = "\nbackend spare\n  server one 192.168.33.1:8081\n";

suite("pair: exceptions in optional parts of the real agent", function () {
  this.timeout(300_000);
  let pair: Pair;
  const onBoth = (line: string, input = "") =>
    Promise.all(pair.lab.hosts.map((host) => must(host, line, input)));

  suiteSetup(async () => {
    pair = await openPair();
    await onBoth(prepareExceptions(ALL_FUNCTIONS));
    await onBoth("cat >>/etc/haproxy/haproxy.cfg", BACKEND);
    await formPair(pair);
    await must(pair.first, [...warmCommands("haproxy"), "lbctl status wait"].join(" && "));
  });
  suiteTeardown(() => pair?.lab.close());
  startEachTestSettled(() => pair);

  const untilFailed = (host: Host, part: string, says = /planted/) =>
    untilStatus(host, `${part}: ${says}`, ({ findings }) =>
      says.test(findPartFailure(findings, host.name, part)?.text ?? ""),
    );

  test("the tracking of backends reads the server again after its restart", async () => {
    const { first } = pair;
    await must(first, throwIn(PART_FUNCTIONS.backends));
    // Two backoffs are longer than the time between two readings.
    await untilFailed(first, "backends", /had [3-9] internal errors/);
    await must(first, throwIn());
    await untilFailed(first, "backends", /has been restarted/);
    await tellHaproxy(first, "set server spare/one state maint");
    await untilStatus(first, "the maintenance is named", ({ findings }) =>
      findings.some(({ code }) => code === "backend-maintenance"),
    );
  });

  test("each is reported; with all broken on both hosts, a move and a failover work", async () => {
    const { lab } = pair;
    const active = (await holds(pair.first)) ? pair.first : pair.second;
    const [standby, pid] = [lab.peerOf(active), agentPid(active)];
    // One by one, because the drift check runs only after an inspection.
    for (const [part, name] of Object.entries(PART_FUNCTIONS)) {
      await must(active, `${throwIn(name)} && lbctl node attribute ip1 planted=${part}`);
      await untilFailed(active, part);
    }
    await onBoth(throwIn(...Object.values(PART_FUNCTIONS)));
    await must(active, `lbctl resource move virtual_ip ${standby.name}`);
    await untilServedBy(pair, standby.name);
    await onBoth(throwIn(...ALL_FUNCTIONS));
    await refused(active, "lbctl status", { status: 1, says: ["failover still works"] });
    await standby.crash();
    await untilServedBy(pair, active.name);
    assert.equal(agentPid(active), pid);
  });
});
