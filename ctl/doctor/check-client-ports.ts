/** Finds the cure for a server's port that clients try, and that none has ever reached. */
import type { ClusterStatus, Finding } from "../../agent/core/model/index.ts";
import type { AskFirewall } from "../firewall/read-firewalld.ts";
import { checkFirewall, type FirewallPlan } from "./check-firewall.ts";

/** This host, as its firewall needs it. `nics`: the interfaces by which clients may come. */
export interface FirewallHost extends Pick<FirewallPlan, "hasZoneDrifting"> {
  readonly nics: readonly string[];
  readonly ask: AskFirewall;
}

/** Adds the command that opens the ports to the finding about them. Others stay as they are. */
export async function withPortCure(
  finding: Finding,
  { watched = [], localNode: node }: Pick<ClusterStatus, "watched" | "localNode">,
  findHost: () => FirewallHost,
): Promise<Finding> {
  if (finding.code !== "port-never-reached") return finding;
  const ports = watched.flatMap(({ subject: { kind, port } }) =>
    kind === "answers" && port > 0 ? port : [],
  );
  const { nics, ask, hasZoneDrifting } = findHost();
  const inlets = nics.map((nic) => ({ nic, peer: null }));
  const needs = ports.map((port) => `${port}/tcp`);
  const [closed] = await checkFirewall({ node, inlets, needs, hasZoneDrifting }, ask);
  if (closed === undefined) {
    const fix = `on both hosts: nft list ruleset  # then accept tcp dport ${ports.join(", ")}`;
    return { ...finding, fix, lookAt: "" };
  }
  const text = `${finding.text}: on ${node}, ${closed.text}`;
  return { ...finding, text, fix: `on both hosts: ${closed.fix}`, lookAt: "" };
}
