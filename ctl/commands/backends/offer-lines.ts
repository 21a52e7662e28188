/** Shows the lines that let httpd take orders, and deploys them if the operator agrees. */
import { rmSync, writeFileSync } from "node:fs";
import type { ServerBackends } from "../../../agent/core/model/index.ts";
import { asObject, codeOf, parseJson } from "../../../base/index.ts";
import { CtlError, EXIT, refused, unreachable } from "../../ctl-error.ts";
import type { Terminal } from "../../session.ts";
import { type Call, isRoot } from "../call.ts";

/** Returns when both servers have the lines. With `--plan` it only shows them. */
export async function offerLines(call: Call, { resource, setup }: ServerBackends): Promise<void> {
  const { terminal } = call;
  if (setup === undefined) {
    throw refused(
      `${resource}: httpd has no folder that only root can write, expected that of its PidFile`,
    );
  }
  const { path, text } = setup;
  const lines = text.trimEnd().replace(/^/gm, "    ");
  terminal.err(`httpd needs these lines to take orders, from root on its host only:\n\n${lines}\n`);
  const deploy = ["resource", "deploy", resource];
  if (path === "") {
    throw refused(
      `add them to httpd's main file, outside of any section, and run: lbctl ${deploy.join(" ")}`,
    );
  }
  if (call.isPlanned()) return terminal.err(`They would be deployed as ${path}.`);
  if (!isRoot()) throw unreachable(`only root may add ${path}`);
  if (!call.has("yes") && !(await terminal.ask?.(`Deploy them as ${path}? [y/N] `))) {
    throw refused(
      `nothing was changed${terminal.ask ? "" : `; to deploy them as ${path}, add --yes`}`,
    );
  }
  if (await hasOtherChanges(call, deploy)) {
    throw refused(
      `nothing was changed: ${resource} has other changes, which would go with these lines. ` +
        `Deploy them first: lbctl ${deploy.join(" ")}`,
    );
  }
  try {
    writeFileSync(path, text, { flag: "wx", mode: 0o644 });
  } catch (error) {
    if (codeOf(error) !== "EEXIST") throw error;
    throw refused(`${path}: exists, but httpd has not loaded these lines from it`);
  }
  // Standard output is for the result of the order, which may be JSON.
  const exitCode = await run(call, [...deploy, "--yes"], {
    ...terminal,
    out: terminal.err,
    data: terminal.err,
  });
  if (exitCode === EXIT.done) return;
  rmSync(path, { force: true });
  throw new CtlError(EXIT.failed, `the lines were not deployed, and no backend was changed`);
}

/** The agreement was to these lines alone. Throws if nothing can be deployed now. */
async function hasOtherChanges(call: Call, deploy: readonly string[]): Promise<boolean> {
  let [json, problem] = ["", ""];
  const exitCode = await run(call, [...deploy, "--plan", "--output-format", "json"], {
    out: () => {},
    err: () => {},
    data: (text) => (json += text),
    fail: (line) => (problem ||= line),
  });
  if (exitCode !== EXIT.done) throw refused(`the lines cannot be deployed now: ${problem}`);
  return asObject(parseJson(json))["changeCount"] !== 0;
}

async function run(
  { runProgram, paths, withAgent }: Call,
  words: readonly string[],
  terminal: Terminal,
) {
  const { page: _, ...plain } = terminal;
  return (await runProgram?.(words, { paths, terminal: plain, withAgent })) ?? EXIT.failed;
}
