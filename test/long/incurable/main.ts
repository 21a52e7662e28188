/** `npm run test:long -- incurable`: what a pair says in faults that no move can cure. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { judgeRow, renderFigures, renderTold } from "../../lab/incurable/judge-row.ts";
import { playLane, type RowRecord } from "../../lab/incurable/play-lane.ts";
import { LANES, type Lane } from "../../lab/incurable/rows.ts";

const { values } = parseArgs({
  options: {
    grep: { type: "string", default: "" },
    pairs: { type: "string", default: "3" },
    verbose: { type: "boolean", default: false },
    // Each pair has a process of its own, because keeping evidence would stall the other clocks.
    lane: { type: "string" },
  },
});
const chosen = new RegExp(values.grep);
const lanes = LANES.map(({ server, rows }) => ({
  server,
  rows: rows.filter(({ name }) => chosen.test(`${server} ${name}`)),
})).filter(({ rows }) => rows.length > 0);

/** Prints each row, and tells the parent of those that pass. */
async function play(lane: Lane): Promise<number> {
  const report = (record: RowRecord): boolean => {
    const problems = judgeRow(record);
    const isKept = problems.length === 0;
    const name = `${isKept ? "passed" : "FAILED"} ${lane.server} ${record.row.name}`;
    const told = isKept && !values.verbose ? [] : renderTold(record);
    console.log([`${name}: ${renderFigures(record)}`, ...problems, ...told].join("\n    "));
    if (isKept) process.send?.("passed");
    return isKept;
  };
  process.umask(0o022);
  process.on("disconnect", () => process.exit(1));
  const evidence = await playLane(lane, report, process.env["PROGRAMS"]);
  if (evidence !== "") console.log(`${lane.server}: ${evidence}`);
  return 0;
}

async function playAll(): Promise<number> {
  const total = lanes.flatMap(({ rows }) => rows).length;
  if (total === 0 || !/^[1-9]\d*$/.test(values.pairs)) {
    const given = `--grep "${values.grep}" --pairs "${values.pairs}"`;
    console.error(`incurable: ${given}: expected a row such as "nginx all-hang", and 1 or more`);
    return 2;
  }
  let [next, passed] = [0, 0];
  const work = async (): Promise<void> => {
    while (next < lanes.length) {
      const words = [...process.argv.slice(2), `--lane=${next++}`];
      const child = fork(fileURLToPath(import.meta.url), words).on("message", () => passed++);
      await once(child, "close");
    }
  };
  await Promise.all(Array.from({ length: Number(values.pairs) }, work));
  console.log(`${passed} passed, ${total - passed} failed`);
  return passed === total ? 0 : 1;
}

// A lab removes itself when its process exits.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
const own = values.lane === undefined ? undefined : lanes[Number(values.lane)];
process.exit(await (own === undefined ? playAll() : play(own)));
