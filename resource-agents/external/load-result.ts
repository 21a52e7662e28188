import type { ResourceAgent, ResourceAgentContext } from "../contract.ts";

/** Runs a command without a shell. */
export type RunResourceAgentCommand = ResourceAgentContext["run"];

/** A loaded agent, or a one-line reason why this host has none of that name (OCF status 5). */
export type ExternalResourceAgent =
  | { readonly kind: "loaded"; readonly agent: ResourceAgent }
  | { readonly kind: "unavailable"; readonly reason: string };

export function unavailable(reason: string): ExternalResourceAgent {
  return { kind: "unavailable", reason };
}

/** Default of `$OCF_ROOT`. */
export const OCF_ROOT_DEFAULT = "/usr/lib/ocf";

/** Folders of a host's agents; absent: the usual ones. */
export interface ResourceAgentFolders {
  /** `$OCF_ROOT`: the folder of `resource.d`. */
  readonly ocfRoot?: string;
  readonly initFolder?: string;
  readonly fenceFolder?: string;
}
