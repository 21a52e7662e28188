/** The last release reads the configuration that this one writes. Its own code says so. */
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
import { loadLastRelease } from "../../support/last-release.ts";

interface Release {
  readonly describeNewer: typeof describeUnstamped;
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

suite("the configuration beside the last release", () => {
  let last: Release;

  suiteSetup(() => {
    last = loadLastRelease([
      "agent/core/agent/queries/ring-members.ts",
      "agent/core/configuration/parse-cib.ts",
      "agent/wire/files/disk-records.ts",
    ]);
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
      assert.deepEqual(describeUnstamped(cib), last.describeNewer(cib));
    });
  }
});
