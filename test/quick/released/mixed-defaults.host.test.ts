/** A pair of this release and the oldest peer agrees on every property. Both run their own core. */
import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import { propertiesOf } from "../../../agent/core/agent/index.ts";
import { applyChanges, firstCib, parseCib } from "../../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  type NameValues,
  NO_NOTES,
  PROPERTIES,
  type PropertyName,
  readProperty,
  type ValueSet,
  WITHOUT_EFFECT,
  WRITTEN_DEFAULTS,
} from "../../../agent/core/model/index.ts";
import { openCib, sealCib } from "../../../agent/wire/index.ts";
import { ask, FIRST_CHANGES } from "../../sim/faults/workload.ts";
import { Simulation, TWO_NODE } from "../../sim/simulation.ts";
import { AgentProcess } from "../../sim/world/agent-process.ts";
import { otherSide, type Side } from "../../sim/world/network.ts";
import { loadOldestPeer } from "../../support/last-release.ts";

const THIS = { AgentProcess, openCib, propertiesOf, readProperty, sealCib };
type Release = typeof THIS;

const NODES = ["a", "b"];
const NAMES = PROPERTIES.filter((one) => !WITHOUT_EFFECT.includes(one)).map(({ name }) => name);
const UNSET = Object.fromEntries(Object.keys(WRITTEN_DEFAULTS).map((name) => [name, ""]));

/** A configuration that sets none of the properties whose default has changed. */
function plainCib(): Cib {
  const context = { stamp: { by: "admin", atWallMs: 0 }, nodes: NODES };
  const made = applyChanges({ ...firstCib(NODES), properties: {} }, FIRST_CHANGES, context);
  assert.ok(made.kind === "changed");
  return made.cib;
}

/** A running pair of one release, whose hosts can get another. */
class Pair {
  readonly sim = new Simulation({
    seed: 1,
    tokenTimeoutMs: 1000,
    isSupervised: false,
    quorum: TWO_NODE,
    onLine: null,
  });
  readonly #releases: [Release, Release];

  constructor(release: Release, cib: Cib) {
    this.#releases = [release, release];
    for (const { side, disk } of this.sim.hosts) {
      this.sim.programs[side] = release.AgentProcess;
      disk.content.cib = cib;
      this.sim.startNode(side);
    }
    this.sim.runMs(5000);
  }

  /** Reboots a host with a release, which opens the former one's file. Its peer becomes the DC. */
  install(side: Side, release: Release): void {
    const { content } = this.sim.hosts[side].disk;
    this.sim.crash(side);
    const opened = release.openCib(
      this.#releases[side].sealCib(content.cib ?? assert.fail(), NO_NOTES),
    );
    const parsed = parseCib(opened.kind === "good" ? opened.content : null);
    assert.ok(parsed.kind === "cib");
    content.cib = parsed.cib;
    this.#releases[side] = release;
    this.sim.programs[side] = release.AgentProcess;
    this.sim.boot(side);
    this.sim.runMs(20_000);
    assert.equal(this.sim.hosts[side].agent?.state().dc, NODES[otherSide(side)]);
  }

  change(side: Side, ...changes: readonly Change[]): void {
    ask(this.sim, side, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
    this.sim.runMs(1000);
  }

  /** The values in force; asserts that both hosts have the same. */
  values() {
    const [a, b] = this.sim.hosts.map((host) => {
      const release = this.#releases[host.side];
      const state = host.agent?.state() ?? assert.fail();
      return readAll(release, release.propertiesOf(state, host.clockMs()));
    });
    assert.deepEqual(a, b);
    return a;
  }
}

function isName(name: string): name is PropertyName {
  return NAMES.includes(name);
}

function readAll(release: Release, properties: NameValues) {
  return Object.fromEntries(
    NAMES.filter(isName).map((name) => [name, release.readProperty(properties, name)]),
  );
}

suite("the properties of a pair with the oldest peer", () => {
  let last: Release;
  const { properties } = plainCib();

  suiteSetup(() => {
    last = loadOldestPeer([
      "agent/core/agent/queries/effective-values.ts",
      "agent/core/model/configuration/read-property.ts",
      "agent/wire/files/disk-records.ts",
      "test/sim/world/agent-process.ts",
    ]);
  });

  for (const dc of ["older", "upgraded"]) {
    /** Host a is upgraded. */
    const mixedPair = (cib = plainCib()): Pair => {
      const pair = new Pair(last, cib);
      pair.install(0, THIS);
      if (dc === "upgraded") pair.install(1, last);
      return pair;
    };

    test(`with the ${dc} host as DC, the values in force stay`, () => {
      assert.deepEqual(mixedPair().values(), readAll(last, properties));
    });

    test(`with the ${dc} host as DC, unsetting gives the default of the asked host`, () => {
      const pair = mixedPair();
      pair.change(0, { kind: "setProperties", values: UNSET });
      assert.deepEqual(pair.values(), readAll(THIS, properties));
      pair.change(1, { kind: "setProperties", values: UNSET });
      assert.deepEqual(pair.values(), readAll(last, properties));
    });

    test(`with the ${dc} host as DC, so does a configuration that lacks them`, () => {
      const pair = mixedPair();
      pair.change(0, { kind: "replaceConfiguration", cib: plainCib() });
      assert.deepEqual(pair.values(), readAll(THIS, properties));
      pair.change(1, { kind: "replaceConfiguration", cib: plainCib() });
      assert.deepEqual(pair.values(), readAll(last, properties));
    });

    test(`with the ${dc} host as DC, a change that is taken back restores the old values`, () => {
      const pair = mixedPair();
      const waits = { kind: "awaitConfirmation", withinMs: 30_000, until: "soon" } as const;
      pair.change(0, waits, { kind: "setProperties", values: UNSET });
      assert.deepEqual(pair.values(), readAll(THIS, properties));
      // The other host becomes the DC, and takes the change back from its own copy.
      if (dc === "upgraded") pair.install(0, THIS);
      else pair.install(1, last);
      pair.sim.runMs(30_000);
      assert.deepEqual(pair.values(), readAll(last, properties));
    });

    test(`with the ${dc} host as DC, a set decides, with the old default behind it`, () => {
      const never = { kind: "rule", id: "rule", combine: "or", conditions: [] } as const;
      const propertySets: readonly ValueSet[] = [
        { id: "always", score: 0, rule: null, values: { "drain-timeout": "9s" } },
        { id: "never", score: 0, rule: never, values: { "service-watch": "off" } },
      ];
      const expected = readAll(last, { ...properties, "drain-timeout": "9s" });
      assert.deepEqual(mixedPair({ ...plainCib(), propertySets }).values(), expected);
    });
  }

  test("the values outlast an upgrade, a downgrade and a second upgrade", () => {
    const pair = new Pair(last, plainCib());
    for (const side of [0, 1] as const) pair.install(side, THIS);
    pair.change(0, { kind: "setProperties", values: { "auto-recovery": "" } });
    const expected = readAll(last, {
      ...properties,
      "auto-recovery": "true",
      "protect-edits": "true",
    });
    for (const release of [last, THIS]) {
      for (const side of [0, 1] as const) {
        assert.deepEqual(pair.values(), expected);
        pair.install(side, release);
      }
    }
    assert.deepEqual(pair.values(), expected);
  });
});
