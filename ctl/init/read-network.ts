/** The options of `lbctl init` for a network on which ARP cannot move an address. */

import type { NameValues } from "../../agent/core/model/index.ts";
import { PATH_NAMES, PATHS, type PathName } from "../../base/index.ts";
import type { Call } from "../commands/call.ts";
import { refused } from "../ctl-error.ts";
import { checkLinkNetworks } from "../doctor/check-links.ts";
import { explainRouter } from "../doctor/check-network.ts";
import { parseChoice, parseWhole } from "../parse/parse-values.ts";
import type { Note } from "./plan-steps.ts";
import type { Pair } from "./read-pair.ts";

/** Each option, the parameter of the address that it sets, and the path that needs it. */
const OPTIONS = [
  ["probePort", "probe_port", "probe"],
  ["assignCommand", "assign_command", "api"],
  ["ownerCommand", "owner_command", "api"],
] as const;

/** `parameters`: those of each new address, empty on a plain segment. */
export interface NetworkRequest {
  readonly path: PathName;
  readonly parameters: NameValues;
}

/** Throws for an option that is missing, or that belongs to another path. */
export function parseNetwork(call: Call, addressCount: number): NetworkRequest {
  const path = parseChoice("--network", call.text("network") ?? "segment", PATH_NAMES);
  const given = OPTIONS.flatMap(([option, name, of]) => {
    const [flag, value = ""] = [`--${name.replace("_", "-")}`, call.text(option)];
    if (of !== path && call.has(option)) throw refused(`${flag}: needs --network ${of}`);
    if (of === path && value === "") throw refused(`--network ${path}: needs ${flag}`);
    return of === path ? [[name, value]] : [];
  });
  if (path === "probe") {
    parseWhole("--probe-port", call.text("probePort") ?? "", [1, 65_535]);
    if (addressCount > 1) throw refused("--probe-port: is for one address; add the others later");
  }
  const named = PATHS[path].isArpEvidence ? [] : [["network", path]];
  return { path, parameters: Object.fromEntries([...named, ...given]) };
}

/** Advice for a new pair whose heartbeats avoid the network of its addresses. */
export function noteLinks({ links }: Pair, addresses: readonly string[]): readonly Note[] {
  return checkLinkNetworks(links, addresses).map(({ text, fix }) => ({
    text: `${text}; ${fix}`,
    command: "",
  }));
}

/** What is left to the operator for a new address on this path; null: none is added. */
export async function noteNetwork({ peer }: Pair, path: PathName | null): Promise<readonly Note[]> {
  if (path === null) return [];
  const text = PATHS[path].isArpEvidence
    ? await explainRouter(peer.addresses, "--network ")
    : "set up the network, and open its ports on both hosts: see docs/recipes/networks.md";
  return text === null ? [] : [{ text, command: "" }];
}
