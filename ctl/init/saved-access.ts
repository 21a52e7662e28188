/** The firewall in a backup, which an empty host follows as `join` follows the first host. */
import { type Cib, type ClusterConfig, hasShape } from "../../agent/core/model/index.ts";
import type { Call } from "../commands/call.ts";
import { refused } from "../ctl-error.ts";
import { SITE_ACCESS } from "../firewall/site-access.ts";
import { showNotes } from "./carry-out.ts";
import { type Model, planLikeModel } from "./client-ports.ts";
import { readEntrance } from "./read-access.ts";
import { listAddresses } from "./read-pair.ts";

/** `saved` is the member `access` of a backup; null: it has none. */
export function toModel(saved: unknown): Model {
  const access = hasShape(SITE_ACCESS, saved) ? saved : undefined;
  return { name: "the saved host", access, mayOpen: true };
}

/** Comes before any file is written, because a server that runs already would publish it. */
export async function refuseExposure(
  call: Call,
  config: ClusterConfig,
  cib: Cib,
  saved: unknown,
): Promise<void> {
  const model = toModel(saved);
  if (call.has("force") || !model.access?.limits.length) return;
  const entrance = await readEntrance(config, listAddresses(cib));
  const { notes, obstacles } = planLikeModel(entrance, [], model);
  if (obstacles.length === 0) return;
  showNotes(call, notes);
  throw refused(...obstacles);
}
