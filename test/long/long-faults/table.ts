/**
 * `npm run test:long -- long-faults`: every fault on the active host, on the standby and on both.
 * `--grep WORDS` chooses rows, and PROGRAMS=FOLDER tests another built checkout.
 */
import { suite, test } from "mocha";
import { openAlarmJudge } from "../../lab/long-faults/alarm-judge.ts";
import { FAULT_NAMES } from "../../lab/long-faults/faults.ts";
import { JUDGES } from "../../lab/long-faults/judges.ts";
import { nameOf, type Row, runRow } from "../../lab/long-faults/run-row.ts";

/** Each length outlasts a monitor, a stop and a start with those timeouts. */
const DEFAULT = { timeouts: "default", forMs: 150_000 } as const;
const SHORT = { timeouts: "short", forMs: 40_000 } as const;
const { PROGRAMS } = process.env;

const KINDS: readonly Pick<Row, "server" | "fault">[] = [
  ...FAULT_NAMES.map((fault) => ({ server: "nginx", fault }) as const),
  { server: "apache", fault: "frozen-disk" },
  { server: "haproxy", fault: "frozen-disk" },
];

suite("after a long fault a pair is no worse than a single server", function () {
  this.timeout(1_800_000);
  for (const kind of KINDS) {
    for (const hits of ["active", "standby", "both"] as const) {
      const length = kind.fault === "frozen-disk" ? DEFAULT : SHORT;
      const row = { ...kind, hits, ...length, ...(PROGRAMS && { programs: PROGRAMS }) };
      test(nameOf(row), () => runRow(row, [...JUDGES, openAlarmJudge()]));
    }
  }
});
