/** The manual as the packages install it, in /usr/share/doc/lb-cluster. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isForDevelopers, isPage, listManual } from "./manual-pages.ts";
import { type PlaceOf, relinkPage } from "./relink-page.ts";

type Family = "rpm" | "deb";

/** Each family of distributions has its own rules for these two files. */
const PLACES: Readonly<Record<Family, Readonly<Record<string, string>>>> = {
  rpm: { LICENSE: "../../licenses/lb-cluster/LICENSE" },
  deb: { LICENSE: "copyright", "CHANGELOG.md": "changelog.gz" },
};

/** The content of each file by its path in the manual's folder. Nothing is compressed yet. */
export function installedManual(root: string, family: Family): ReadonlyMap<string, Buffer> {
  const files = listManual(root).filter((path) => !isForDevelopers(path));
  const placeOf: PlaceOf = (path) => {
    const isInstalled = files.some((file) => file === path || file.startsWith(`${path}/`));
    return PLACES[family][path] ?? (isInstalled ? path : undefined);
  };
  const contentOf = (path: string): Buffer => {
    const content = readFileSync(join(root, path));
    if (!isPage(path)) return content;
    return Buffer.from(relinkPage({ path, text: content.toString() }, placeOf));
  };
  return new Map(files.map((path) => [placeOf(path) ?? path, contentOf(path)]));
}
