/** `lbctl resource files`: the inventory of the site. */
import { primitivesOf } from "../../../agent/core/model/index.ts";
import { identifyServer } from "../../../base/index.ts";
import { refuseAll, refused, unreachable } from "../../ctl-error.ts";
import { renderInventory } from "../../render/render-inventory.ts";
import { expectResources } from "../../unknown-name.ts";
import { type Call, isRoot } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";

const EXPECTED = "expected httpd, nginx, HAProxy, or a unit with the parameter ports";

export const FILES_COMMAND: CommandSpec = {
  name: "files [ID...]",
  summary: "list the files of a server on this host, and whether each is copied and compared",
  options: [FORMAT],
  progress: "Listing the files",
  run: showFiles,
};

async function showFiles(call: Call, ids: readonly string[]): Promise<void> {
  if (!isRoot()) throw unreachable("resource files: reads the server's files; run as root");
  const status = await call.withAgent((agent) => agent.getStatus());
  expectResources(status, ids);
  const cib = await call.getCib();
  const serversOf = (id: string) =>
    cib.resources
      .flatMap((top) => primitivesOf(top).filter((one) => [top.id, one.id].includes(id)))
      .filter(identifyServer);
  const others = ids.filter((id) => serversOf(id).length === 0);
  refuseAll(others.map((id) => `resource ${id}: is not a server; ${EXPECTED}`));
  const wanted = new Set(
    (ids.length > 0 ? ids : cib.resources.map(({ id }) => id)).flatMap(serversOf),
  );
  const { listSite } = await import("../../local-agents/list-site.ts");
  const host = { node: status.localNode, runFolder: call.paths.run, stateFolder: call.paths.lib };
  const sites = await Promise.all(
    [...wanted].map(async (server) => {
      const site = await listSite(cib, server, host);
      if (site !== null) return site;
      throw refused(
        `resource ${server.id}: its files are not known; look at: lbctl resource check`,
      );
    }),
  );
  const render = () => sites.map((site) => renderInventory(site, host.node)).join("\n\n");
  call.show(sites, () => render() || "No server is configured");
}
