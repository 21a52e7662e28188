// A whole run of the queue, as a program: its folder, its budget, its output and its exit status.
import { setMaxListeners } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { renderPart, renderSummary } from "./report.mjs";
import { runPart } from "./run-part.mjs";
import { runQueue } from "./run-queue.mjs";
import { watchCrowding } from "./watch-crowding.mjs";

const BUDGET = {
  cores: availableParallelism(),
  /** For parts that compute without a deadline. They get the time that the others leave. */
  idleCores: availableParallelism(),
  /** Pairs share the kernel's locks and one disk, however many cores there are. */
  pairs: 5,
  /** Two pairs that install packages delay each other's requests. */
  installers: 1,
};

/** Cases and packages from outside of the project; it stands without them. */
export const SHARED = resolve(process.env.LB_SHARED || "../shared");

/**
 * Runs the parts that `listParts` returns; it is given a folder for temporary files. A part whose
 * `needs` is a missing path is left out, or fails if it `isRequired`. Logs and evidence stay on disk
 * if anything fails.
 */
export async function runAll(listParts) {
  const parent = resolve(process.env.LB_EVIDENCE || process.env.TMPDIR || "/var/tmp");
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, "lb-tests-"));
  const work = mkdtempSync(join(process.env.TMPDIR || "/tmp", "lb-work-"));
  process.on("exit", () => rmSync(work, { recursive: true, force: true }));
  process.env.LB_EVIDENCE = folder;
  if (existsSync(SHARED)) process.env.LB_SHARED = SHARED;
  const signal = listenForInterrupts();
  console.log(`logs: ${folder}`);
  const listed = listParts(work);
  const parts = listed.filter(({ needs = "." }) => existsSync(needs));
  // Only live pairs suffer from a crowd.
  const crowding = parts.some(({ uses }) => "pairs" in uses) ? watchCrowding(BUDGET.cores) : null;
  const run = async (part) => {
    const { name } = part;
    if (signal.aborted) return { name, outcome: "not run" };
    console.log(`== ${name}: started at ${Math.round(process.uptime())} s`);
    const isCounted = !("idleCores" in part.uses);
    if (isCounted) crowding?.noteStart();
    const onFailure = (line) => console.log(`== ${name}: ${line}`);
    const result = await runPart(part, { folder, signal, onFailure });
    if (isCounted) crowding?.noteEnd();
    console.log(renderPart(result));
    return result;
  };
  const results = [
    ...(await runQueue(parts, BUDGET, run, crowding?.hasRoom)),
    ...listed.filter((part) => !parts.includes(part)).map(resultWithoutRun),
  ];
  console.log(renderSummary(results, process.uptime()));
  const isGood = results.every(({ outcome }) => outcome === "passed" || outcome === "left out");
  if (isGood) rmSync(folder, { recursive: true });
  else process.exitCode = signal.aborted ? 130 : 1;
}

function resultWithoutRun({ name, needs, isRequired }) {
  if (!isRequired) return { name: `${name}: no ${needs}`, outcome: "left out" };
  return { name, outcome: "FAILED", why: `it needs ${needs}`, failed: 1, lines: [], failures: [] };
}

function listenForInterrupts() {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(name, () => controller.abort());
  process.stdout.on("error", () => controller.abort());
  return controller.signal;
}
