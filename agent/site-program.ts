/**
 * lb-site: scans or compares the files of one server, and ends. The job comes as JSON on standard
 * input, and the result goes to standard output. The agent itself never holds the list of files.
 */
import { readFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { setFlagsFromString } from "node:v8";
import { messageOf } from "../base/index.ts";
import { type CompareJob, runCompare, runScan, type ScanJob } from "../site/drift/site-jobs.ts";

const STANDARD_INPUT = 0;
/** The server goes first, but an operator may be waiting for the result. */
const NICENESS = 5;

try {
  setFlagsFromString("--semi-space-growth-factor=1");
  setPriority(Math.max(NICENESS, getPriority()));
  const job: ScanJob | CompareJob = JSON.parse(readFileSync(STANDARD_INPUT, "utf8"));
  const result = job.kind === "scan" ? runScan(job) : runCompare(job, Date.now());
  process.stdout.write(JSON.stringify(result));
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 1;
}
