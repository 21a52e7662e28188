/** What `init` and `join` say about applications on the host, and about unresolved paths. */
import { existsSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { isSameAddress, NOT_OF_A_SERVER } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import {
  findSocketOwners,
  isAddressHere,
  readLink,
  readListening,
  readText,
  showHostPort,
} from "../../linux/host-checks/index.ts";
import { findLocalTarget } from "../../resource-agents/server-process/local-applications.ts";
import { listUnresolved, pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { listNamedByHtaccess } from "../../site/drift/htaccess-files.ts";
import { commandLine } from "../command-line.ts";
import { findUnitAt } from "./find-units.ts";
import { type FoundServer, installing } from "./look-at-servers.ts";
import { type Note, WEB_PORTS } from "./plan-steps.ts";
import type { HostNeeds, ServerRecipe } from "./recipe.ts";

/** Frameworks put their document root into a folder of this name, beside their code. */
const BESIDE_CODE = /^(?:public|pub|web|webroot|docroot)$/;
/** The flag of a listening socket in /proc/net/unix. */
const LISTENING = "00010000";

/** The applications that the other host has to run too. */
export function listNeeded(servers: readonly FoundServer[]): readonly string[] {
  // One server of the cluster may be the backend of another.
  const ownPorts = servers.flatMap(({ listeners }) => listeners.map(({ port }) => port));
  return servers.flatMap(({ applications, groups, addressesOf }) => {
    const spare = groups
      .filter(({ members }) => members.some(({ host }) => !addressesOf(host).some(isAddressHere)))
      .flatMap(({ members }) => members.map(({ host, port }) => showHostPort(host, port)));
    return applications.filter(
      (place) => !spare.includes(place) && !ownPorts.some((port) => place.endsWith(`:${port}`)),
    );
  });
}

/** The places at which an application listens on this host, each with its package or "". */
export function describeApplications(places: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    places.flatMap((place) => {
      const inode = findListener(place);
      if (inode === null) return [];
      const [owner] = findSocketOwners(inode);
      // systemd holds the socket of a unit that it starts on demand.
      const program = owner && owner.pid !== 1 ? readLink(`/proc/${owner.pid}/exe`) : null;
      return [[place, (program && findPackages([program])[program]) || ""]];
    }),
  );
}

/** One line for each application of the first host that is not running here. */
export function listMissingApplications({ applications = {} }: HostNeeds, first: string) {
  return Object.entries(applications)
    .filter(([place]) => findListener(place) === null)
    .map(([place, name]): Note => {
      const isSameHere = place.startsWith("/") || findLocalTarget(place).length > 0;
      const shown = isSameHere ? place : place.replace(/.*:/, "port ");
      const text = `nothing listens on ${shown}, where ${first} has an application of the site`;
      return name === ""
        ? { text: `${text}; start it here too`, command: "" }
        : { text: `${text}; first install and start it`, command: installing([name]) };
    });
}

/** One note for each program beside the servers that has a web port, such as a cache. */
export function noteOtherPrograms(
  servers: readonly Pick<ServerRecipe, "ports">[],
  ips: readonly string[],
): readonly Note[] {
  const sockets = readListening().filter(
    ({ ip }) => ["0.0.0.0", "::"].includes(ip) || ips.some((one) => isSameAddress(one, ip)),
  );
  return WEB_PORTS.flatMap((port) => {
    const socket = sockets.find((one) => one.port === port);
    if (socket === undefined || servers.some(({ ports }) => ports.includes(port))) return [];
    const unit = findUnitAt(socket.inode);
    const name = unit ?? findSocketOwners(socket.inode)[0]?.name ?? "another program";
    const advice =
      unit === undefined
        ? "run it on both hosts, with that port open in the firewall"
        : "add it after the join";
    const text =
      `${name} listens on port ${port}, and the cluster neither copies nor starts it. If ` +
      `clients use it, ${advice}`;
    return [{ text, command: unit ? commandLine(["lbctl", "init", "--server", unit]) : "" }];
  });
}

/** The parts of a site that are neither copied nor compared. `copied`: the paths that are. */
export function noteUncovered(found: FoundServer, copied: readonly string[]): readonly Note[] {
  const paths = found.source.paths ?? [];
  const note = (names: readonly string[], what: string): readonly Note[] =>
    names.length === 0 ? [] : [{ text: `${names.join(", ")}: ${what}`, command: "" }];
  const folders = pathsOf(paths, "root")
    .filter((root) => BESIDE_CODE.test(basename(root)))
    .map((root) => dirname(root))
    .filter((one) => existsSync(one) && !NOT_OF_A_SERVER.test(one) && !copied.includes(one));
  return [
    ...note(
      found.applications,
      "an application on this host. Its packages, settings, and code outside of the document " +
        "root are neither copied nor compared. To cover its code, give init the option " +
        `--include ${folders[0] ?? "FOLDER"}, or later add that to deploy_include`,
    ),
    ...note(
      listUnresolved(paths),
      "depends on the request, so it is neither copied nor compared; add the folders that it " +
        "stands for to deploy_include",
    ),
    ...note(
      listNamedByHtaccess(copied),
      "named by a .htaccess file, and not copied; if the site needs it, add it to deploy_include",
    ),
  ];
}

/** The inode of the socket that listens at a path or a port; null: there is none. */
function findListener(place: string): string | null {
  if (!place.startsWith("/")) {
    const port = Number(/:(\d+)$/.exec(place)?.[1]);
    return readListening().find((one) => one.port === port)?.inode ?? null;
  }
  if (!existsSync(place)) return null;
  const real = realpathSync(place);
  for (const line of readText("/proc/net/unix").split("\n")) {
    const [, , , flags, , , inode = "", path = ""] = line.split(/ +/);
    if (flags === LISTENING && existsSync(path) && realpathSync(path) === real) return inode;
  }
  return null;
}
