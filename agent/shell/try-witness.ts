/** `lb-agent try-witness`: one test by the agent's own client, before a witness is in use. */
import { renderProblem } from "../core/model/index.ts";
import { CLUSTER_FILE_NAMES, type WitnessTrial } from "../wire/index.ts";
import { tryMembers } from "./etcd/index.ts";
import { parseClusterText } from "./read-cluster-files.ts";
import { keysOf, openWitness } from "./witnesses.ts";

const PING_MAX_MS = 4000;

/** Tests the witness of this cluster.yaml. */
export async function tryWitness(text: string): Promise<WitnessTrial> {
  const read = parseClusterText(CLUSTER_FILE_NAMES.config, text);
  if (read.kind === "refused") {
    return { outcome: "silent", text: read.problems.map(renderProblem).join("; ") };
  }
  const { witness, nodes } = read.config;
  if (witness === undefined) return { outcome: "works", text: "" };
  const node = { config: read.config, localNode: nodes[0]?.name ?? "" };
  if (witness.model === "etcd") return tryMembers(witness, keysOf(node));
  return new Promise((resolve) => {
    const gateway = openWitness(node, (_id, answer) => {
      const problem = answer.kind === "failed" ? answer.problem : "";
      resolve({ outcome: problem === "" ? "works" : "silent", text: problem });
    });
    const query = { expected: {}, write: {} };
    gateway.ask({ kind: "askWitness", askId: 1, query, limitMs: PING_MAX_MS });
  });
}
