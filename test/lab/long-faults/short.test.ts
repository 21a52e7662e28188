import { suite, test } from "mocha";
import { JUDGES } from "./judges.ts";
import { nameOf, type Row, runRow } from "./run-row.ts";

/** One row of `npm run test:long -- long-faults`. The fault outlasts a monitor and a stop. */
const ROW: Row = {
  server: "nginx",
  fault: "frozen-disk",
  hits: "both",
  forMs: 18_000,
  timeouts: "short",
};

suite("after a long fault a pair is no worse than a single server", function () {
  this.timeout(900_000);
  test(nameOf(ROW), () => runRow(ROW, JUDGES));
});
