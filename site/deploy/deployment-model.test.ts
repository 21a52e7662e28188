// More of them: LB_SEQUENCES=5000 LB_FIRST_SEED=1000 node_modules/.bin/mocha --timeout 0 FILE
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { playSequence } from "../../test/support/site/deployment-model.ts";

const SEQUENCES = Number(process.env["LB_SEQUENCES"] ?? 12);
const FIRST_SEED = Number(process.env["LB_FIRST_SEED"] ?? 1);

suite("random edits, deployments and rollbacks on two trees", () => {
  const { PATH } = process.env;
  // These trees have neither ACLs nor packages, and asking for them would take most of the time.
  suiteSetup(() => {
    process.env["PATH"] = "";
  });
  suiteTeardown(() => {
    process.env["PATH"] = PATH;
  });

  test("each change arrives or is reported, no edit is undone, and drift is right", async () => {
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++) await playSequence(seed);
  });
});
