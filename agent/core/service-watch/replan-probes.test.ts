import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { listFaults } from "./compare-hosts.ts";
import type { ProbeContext } from "./plan-probes.ts";
import { type ProberEvent, stepProber } from "./prober.ts";
import { NO_PROBES } from "./prober-state.ts";
import { NOT_WATCHED, noteAnswers, reviewEvidence } from "./watch-state.ts";

/** A standby with a local root, and these prefixes, each with its group of backends. */
function contextOf(prefixes: Readonly<Record<string, string>>): ProbeContext {
  const proxied = Object.entries(prefixes).map(([path, group]) => ({ site: "www", path, group }));
  const pages = [{ site: "www", path: "/" }, ...proxied];
  const listeners = [{ host: "*", port: 80, speaks: "http", pages }] as const;
  const groups = proxied.map(({ group }) => ({ name: group, members: [] }));
  return {
    servers: [{ resource: "web", runsHere: true, runsThere: true }],
    addresses: [{ ip: "192.0.2.20", nic: "", holder: "there", peerIp: "192.0.2.19" }],
    known: [{ resource: "web", pid: null, listeners, groups }],
    ...{ paths: [], skipped: [], movesRoutes: false },
  };
}

/** The faults after a minute with each configuration. The group `dead` refuses connections. */
function listFaultsAfter(...configurations: readonly Record<string, string>[]): readonly string[] {
  let [prober, watch, now] = [NO_PROBES, NOT_WATCHED, 0];
  const take = (event: ProberEvent): void => {
    const { prober: next, answers, orders } = stepProber(prober, event, now);
    prober = next;
    watch = reviewEvidence(noteAnswers(watch, { answers }, now), [], now).watch;
    for (const { id, probe } of orders) {
      const outcome = probe.subject.name === "dead" ? "refused" : "ok";
      take({ kind: "replied", id, reply: { outcome } });
    }
  };
  for (const prefixes of configurations) {
    take({ kind: "planned", context: contextOf(prefixes) });
    for (const end = now + 60_000; now < end; now += 250) take({ kind: "beat", peer: null });
  }
  return listFaults(watch.here, watch.there).map(
    ({ probeState, isShared }) => `${probeState.subject.name}${isShared ? " shared" : ""}`,
  );
}

suite("a standby that alone loads backends which refuse connections", () => {
  test("has a fault if they replace some that worked", () =>
    assert.deepEqual(listFaultsAfter({ "/app/": "app" }, { "/app/": "dead" }), ["dead"]));

  test("has none if they are those of a new prefix, which may not be in service yet", () =>
    assert.deepEqual(listFaultsAfter({ "/app/": "app" }, { "/app/": "app", "/new/": "dead" }), []));
});
