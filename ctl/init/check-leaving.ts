/** Makes sure that `cluster destroy` makes no closed file public on a host that has joined. */
import { toViewChanges } from "../../site/access/changed-view.ts";
import { readOwnHistory, refuseOpening } from "../../site/access/refuse-opening.ts";
import { listFormerChanges } from "../../site/files/former-files.ts";
import { toStop } from "../../site/files/stopped.ts";
import { readStoredList } from "../../site/inventory/index.ts";
import type { Call } from "../commands/call.ts";
import { findInForce } from "../commands/configuration/kept-configurations.ts";
import { failed } from "../ctl-error.ts";
import { renderRefusal } from "../render/render-deployment.ts";
import { BROUGHT, canRestore, readFormer } from "./change-record.ts";
import { planLeaving } from "./last-host.ts";
import { listServers } from "./read-pair.ts";

/** Throws if the host's former configuration would serve files that the site keeps closed. */
export async function checkLeaving(call: Call): Promise<void> {
  const { paths } = call;
  const entry = (await planLeaving(call)).record?.entries.find(({ key }) => key === BROUGHT);
  if (entry === undefined || !canRestore(paths, entry)) return;
  const former = readFormer(paths, entry);
  try {
    const changes = toViewChanges(listFormerChanges(former), ({ path }) => former.folder + path);
    for (const { id, name } of listServers(findInForce(paths.lib)?.cib ?? null)) {
      const site = readStoredList(paths.lib, id)?.site;
      if (site === undefined) continue;
      await refuseOpening({
        ...{ name, site, changes, history: readOwnHistory(paths.lib, id) },
        wasServed: ({ changedAtMs }) => changedAtMs < former.copiedAtMs,
      });
    }
  } catch (error) {
    throw failed(renderRefusal(toStop(error, "this host")));
  }
}
