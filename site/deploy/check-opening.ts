/** Makes sure that a plan makes no closed file public, apart from an edit in place. */
import type { StayingFiles } from "../../agent/core/deployment/index.ts";
import { checksAccess } from "../../migrations/index.ts";
import { Stopped, toStop } from "../files/stopped.ts";
import { ask, type Host, type Plan, type PlannedHost } from "./deploy-host.ts";
import type { Known } from "./survey-hosts.ts";

/** Gives `wouldOpen` or `accessUnknown`. `staying`: what `--with-content` could take back. */
export async function findOpening(
  host: Host,
  plan: Plan,
  { lists, current, staying }: Known & { readonly staying: readonly StayingFiles[] },
): Promise<Stopped | undefined> {
  const { resource, hosts, revision, gone, content, wish } = plan;
  if (wish.isForced) return undefined;
  const isFolder = plan.handedIn !== undefined;
  const isForBoth = revision.restores !== 0 || isFolder;
  // The peer also gets rules that nobody wrote for it when it joins, or has missed a rollback.
  const hasMissed = lists[0].inForce !== current?.number && Boolean(current?.restores);
  const isPeerDue = isForBoth || hasMissed || lists[0].inForce === 0;
  const asksPeer = isPeerDue && !wish.isAlone && checksAccess(lists[0]);
  const check = ({ node, files: from }: PlannedHost) => {
    const change = { resource, from, to: revision.files, gone, content: content.plan, isFolder };
    return ask(host, node, { kind: "checkAccess", ...change }).catch((error: unknown) =>
      toStop(error, node),
    );
  };
  // The peer is asked first, so that both work at once.
  const due = [...(asksPeer ? [hosts[1]] : []), ...(isForBoth ? [hosts[0]] : [])];
  const stop = (await Promise.all(due.map(check))).findLast((one) => one !== null);
  if (!stop) return undefined;
  return new Stopped(stop.code, "", { ...stop, ...(stop.code === "wouldOpen" && { staying }) });
}
