/** Runs the self-test for the doctor, also before there is a cluster. */
import { realpathSync } from "node:fs";
import { dirname } from "node:path";
import { explainSelfTest, listLackedFeatures } from "../../agent/core/inspection/index.ts";
import type { Finding } from "../../agent/core/model/index.ts";
import type { Mechanism } from "../../base/index.ts";
import { runSelfTest } from "../../linux/self-test.ts";
import { doctorFinding } from "./doctor-finding.ts";

/** What a pair that `lbctl init` sets up on one segment relies on. */
const USUAL: readonly Mechanism[] = [
  "lease",
  "ping",
  "announce-arp",
  "handover",
  "notices",
  "hold",
  "reset",
  "watch",
];

/** `more`: further mechanisms that this host's addresses need. */
export async function checkMechanisms(
  node: string,
  more: readonly Mechanism[],
): Promise<readonly Finding[]> {
  // Other users cannot make a network namespace. They get the agent's results with the status.
  if (process.getuid?.() !== 0) return [];
  const programFolder = dirname(realpathSync(process.argv[1] ?? "."));
  const results = await runSelfTest(programFolder, [...USUAL, ...more]);
  const lacking = listLackedFeatures(results).map(({ name, loss }) =>
    doctorFinding("nft-feature-missing", {
      node,
      text: `nftables on ${node} lacks ${name}: ${loss}`,
    }),
  );
  return [...explainSelfTest(node, results), ...lacking];
}
