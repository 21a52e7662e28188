/**
 * lb-site: scans or compares the files of one server, and ends. The job comes as JSON on standard
 * input, and the result goes to standard output. The agent itself never holds the list of files.
 */
import { getPriority, setPriority } from "node:os";
import { text } from "node:stream/consumers";
import { setFlagsFromString } from "node:v8";
import { messageOf } from "../base/index.ts";
import { runJob, type SiteJob } from "./drift/site-jobs.ts";

/** The server goes first, but an operator may be waiting for the result. */
const NICENESS = 5;

async function run(): Promise<void> {
  setFlagsFromString("--semi-space-growth-factor=1");
  setPriority(Math.max(NICENESS, getPriority()));
  const job: SiteJob = JSON.parse(await text(process.stdin));
  process.stdout.write(JSON.stringify(runJob(job, Date.now())));
}

run().catch((error: unknown) => {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 1;
});
