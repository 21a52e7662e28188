/** Makes sure that a plan makes no closed file public, unless the operator's own edit does. */
import type { StayingFiles } from "../../agent/core/deployment/index.ts";
import { checksAccess } from "../../migrations/index.ts";
import { Stopped, toStop } from "../files/stopped.ts";
import { ask, type Host, type Plan, type PlannedHost } from "./deploy-host.ts";
import type { Known } from "./survey-hosts.ts";

/** Throws `wouldOpen` or `accessUnknown`. `staying`: what `--with-content` could take back. */
export async function checkOpening(
  host: Host,
  plan: Plan,
  { lists, current, staying }: Known & { readonly staying: readonly StayingFiles[] },
): Promise<void> {
  const { resource, hosts, revision, gone, content, wish } = plan;
  if (wish.isForced) return;
  const isRollback = revision.restores !== 0;
  // The peer also gets rules that nobody wrote for it when it joins, or has missed a rollback.
  const hasMissed = lists[0].inForce !== current?.number && Boolean(current?.restores);
  const isPeerDue = isRollback || hasMissed || lists[0].inForce === 0;
  const asksPeer = isPeerDue && !wish.isAlone && checksAccess(lists[0]);
  const check = ({ node, files: from }: PlannedHost) => {
    const change = { resource, from, to: revision.files, gone, content: content.plan };
    return ask(host, node, { kind: "checkAccess", ...change }).catch((error: unknown) =>
      toStop(error, node),
    );
  };
  // The peer is asked first, so that both work at once.
  const due = [...(asksPeer ? [hosts[1]] : []), ...(isRollback ? [hosts[0]] : [])];
  const stop = (await Promise.all(due.map(check))).findLast((one) => one !== null);
  if (!stop) return;
  throw new Stopped(stop.code, "", { ...stop, ...(stop.code === "wouldOpen" && { staying }) });
}
