/** Runs `lb-self-test` in a network namespace of its own, where no client's packet passes. */
import { release } from "node:os";
import { join } from "node:path";
import { type Mechanism, type MechanismResult, parseJson } from "../base/index.ts";
import { runCommand } from "./child-process.ts";
import { describeResult, isDone } from "./command-result.ts";
import { findProgram } from "./find-program.ts";
import { inheritedNodeFlags } from "./host-checks/own-node.ts";
import { isDebian, listFolder } from "./host-checks/read-files.ts";
import { type AdvisedHost, withAdvice } from "./self-test-advice.ts";

/** Each trial has a limit of its own. This one only ends a test that hangs as a whole. */
const TEST_MAX_MS = 90_000;

/** One result for each mechanism, in about two seconds. Never rejects. */
export async function runSelfTest(
  programFolder: string,
  mechanisms: readonly Mechanism[],
): Promise<readonly MechanismResult[]> {
  const node = [process.execPath, ...inheritedNodeFlags()];
  const words = ["--net", ...node, join(programFolder, "lb-self-test.cjs"), ...mechanisms];
  const ended = await runCommand("unshare", words, { timeoutMs: TEST_MAX_MS });
  const results = isDone(ended) ? parseJson(ended.stdout) : null;
  if (Array.isArray(results)) return results.map((one) => withAdvice(one, describeHost()));
  const problem = `unshare --net: ${describeResult(ended)}`;
  return mechanisms.map((mechanism) => ({ mechanism, outcome: "untried", problem }));
}

function describeHost(): AdvisedHost {
  const kernels = listFolder("/lib/modules");
  return {
    isDebian: isDebian(),
    isInstalled: (program) => findProgram(program) !== null,
    hasLostModules: kernels.length > 0 && !kernels.includes(release()),
  };
}
