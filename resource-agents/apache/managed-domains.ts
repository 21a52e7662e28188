/** The certificates that httpd's own ACME client, mod_md, has in its store. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { type CertificatePair, listFolder } from "../../linux/host-checks/index.ts";
import type { Directive } from "./directives.ts";

/** Below the server's root: the default store, and that of builds with a folder for state. */
const DEFAULT_STORES = ["state/md", "md"];

/** The folders in which the store may be; none if the configuration manages no domain. */
export function findDomainStores(
  directives: readonly Directive[],
  serverRoot: string,
): readonly string[] {
  const isManaged = ({ name, sections }: Directive): boolean =>
    name === "mdomain" || sections.some((one) => one.name === "mdomainset");
  if (!directives.some(isManaged)) return [];
  const named = directives.findLast(({ name }) => name === "mdstoredir")?.args.slice(0, 1);
  return (named ?? DEFAULT_STORES).map((path) => resolve(serverRoot, path));
}

/** The certificates in use. A renewal waits in another folder until the next reload. */
export function listManagedPairs(stores: readonly string[]): readonly CertificatePair[] {
  const within = (folder: string) => listFolder(folder).map((name) => join(folder, name));
  return stores
    .filter(existsSync)
    .slice(0, 1)
    .flatMap((store) => within(join(store, "domains")))
    .flatMap(within)
    .filter((path) => /\/pubcert(?:\.\w+)?\.pem$/.test(path))
    .map((path) => ({
      certificateFile: path,
      keyFile: path.replace(/pubcert(?=[^/]*$)/, "privkey"),
    }));
}
