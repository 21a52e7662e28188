/** Earlier releases read the configuration that this one writes. Their own code says so. */
import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import {
  describeUnstamped,
  firstCib,
  type parseCib,
  stampOf,
} from "../../../agent/core/configuration/index.ts";
import { NO_NOTES } from "../../../agent/core/model/index.ts";
import { openCib, sealCib } from "../../../agent/wire/index.ts";
import { FULL_CIB } from "../../support/configuration/full-cib.ts";
import { loadLastRelease, loadOldestPeer } from "../../support/last-release.ts";

interface Release {
  readonly describeUnstamped: typeof describeUnstamped;
  readonly openCib: typeof openCib;
  readonly parseCib: typeof parseCib;
  readonly sealCib: typeof sealCib;
  readonly stampOf: typeof stampOf;
}

const FIRST = firstCib(["ip1", "ip2"]);
const CASES = {
  "a first configuration": FIRST,
  "one with every member": {
    ...FULL_CIB,
    properties: { ...FIRST.properties, ...FULL_CIB.properties, "drift-ignore": "/srv/own" },
    resources: FULL_CIB.resources.map((one) => ({ ...one, description: `about ${one.id}` })),
  },
};

const FILES = ["agent/core/configuration/index.ts", "agent/wire/files/disk-records.ts"];

suite("the configuration beside the last release", () => {
  compareWith(() => loadLastRelease(FILES));
});

suite("the configuration beside the oldest peer", () => {
  compareWith(() => {
    const oldest = loadOldestPeer<Release & { readonly describeNewer: typeof describeUnstamped }>([
      ...FILES,
      "agent/core/agent/queries/ring-members.ts",
    ]);
    return { ...oldest, describeUnstamped: oldest.describeNewer };
  });
});

function compareWith(load: () => Release): void {
  let last: Release;

  suiteSetup(() => {
    last = load();
  });

  for (const [name, cib] of Object.entries(CASES)) {
    test(`${name}: each release reads the other's file whole`, () => {
      const whole = { kind: "good", content: cib };
      assert.deepEqual(last.openCib(sealCib(cib, NO_NOTES)), whole);
      assert.equal(last.parseCib(cib).kind, "cib");
      assert.deepEqual(openCib(last.sealCib(cib, NO_NOTES)), whole);
    });

    test(`${name}: both say the same of it in a hello`, () => {
      assert.deepEqual(stampOf(cib), last.stampOf(cib));
      assert.deepEqual(describeUnstamped(cib), last.describeUnstamped(cib));
    });
  }
}
