/** Replies for read-only clients: the same as for others, but without secrets. */
import { hideSecrets } from "../../base/index.ts";
import type { ApiReply, Cib, SchedulerInput } from "../core/model/index.ts";
import { ShownDigests } from "./shown-digests.ts";
import { StandIns } from "./stand-ins.ts";

/**
 * Replaces a secret. It differs from the `(hidden)` that `lbctl` shows, which is no valid value.
 */
const STAND_IN = "(secret)";

/**
 * The reply with each secret replaced. Digests over secrets are replaced too, so the scheduler's
 * input still leads to the same decisions. `secretNames`: parameters that the metadata of their
 * agents marks as secret.
 */
export function hideReply(reply: ApiReply, secretNames: readonly string[]): ApiReply {
  switch (reply.kind) {
    case "status":
      return { ...reply, status: hideSecrets(reply.status) };
    case "cib":
      return { ...reply, cib: hideIn(reply.cib, { cib: reply.cib, histories: [] }, secretNames) };
    case "applied": {
      const { input } = reply;
      return input === undefined ? reply : { ...reply, input: hideIn(input, input, secretNames) };
    }
    default:
      return reply;
  }
}

function hideIn<Facts extends Cib | SchedulerInput>(
  facts: Facts,
  { cib, histories }: Pick<SchedulerInput, "cib" | "histories">,
  secretNames: readonly string[],
): Facts {
  const standIns = new StandIns(() => STAND_IN);
  standIns.addNames(secretNames);
  const digests = new ShownDigests(standIns);
  digests.learnCib(cib);
  digests.learnHistories(histories);
  return standIns.replace(facts);
}
