/** Finds the roots and certificates that a deployment may offer to include, instead of refusing. */
import { VALUE_LENGTH_MAX } from "../../agent/core/configuration/index.ts";
import type { DeployStop, NewRoot } from "../../agent/core/deployment/index.ts";
import { coversPath } from "../../base/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { realOf } from "../files/real-paths.ts";
import { chooseIncluded } from "../inventory/choose-files.ts";
import { openItemFinder, type SiteSource, takeInventory } from "../inventory/index.ts";
import type { Survey } from "./deploy-host.ts";

/** Those that the other host lacks. None, unless `init` would choose all that it lacks. */
export function findNewRoots(
  source: SiteSource,
  { wanted = [] }: Pick<Survey, "wanted">,
  stops: readonly DeployStop[],
): readonly NewRoot[] {
  const lacking = wanted.filter(({ path }) =>
    stops.some(({ code, subject }) => code === "lacksFile" && subject === path),
  );
  const certificates = new Set(pathsOf(source.paths ?? [], "certificate", "key"));
  const roots = lacking.filter(({ kind, name }) => kind === "content" || certificates.has(name));
  if (roots.length === 0) return [];
  const covers = (word: string, { name, path }: (typeof wanted)[number]): boolean =>
    [name, path, ...(certificates.has(name) ? [realOf(name)] : [])].some((one) =>
      coversPath(word, one),
    );
  const chosen = chooseIncluded(source, []);
  const own = chosen.filter((word) => roots.some((one) => covers(word, one)));
  // A new site comes with what its releases share.
  const { items, ofReleases } = takeInventory(source);
  const itemOf = openItemFinder(items);
  const isOfNewRoot = (link: string): boolean =>
    itemOf(link)?.names.some((name) => own.some((word) => coversPath(word, name))) === true;
  const shared = ofReleases.filter((path) => itemOf(path)?.names.some(isOfNewRoot));
  const words = [...own, ...shared.filter((path) => chosen.includes(path))];
  const included = [...source.included, ...words];
  const isAll = lacking.every((one) => words.some((word) => covers(word, one)));
  if (!isAll || included.join(" ").length > VALUE_LENGTH_MAX) return [];
  return measure(source, words);
}

/** Those of the folders that releases share which the other host lacks. */
export function findSharedRoots(
  source: SiteSource,
  lacking: readonly string[],
): readonly NewRoot[] {
  if (lacking.length === 0) return [];
  const words = chooseIncluded(source, []).filter((word) =>
    lacking.some((path) => coversPath(word, path)),
  );
  const fits = [...source.included, ...words].join(" ").length <= VALUE_LENGTH_MAX;
  return fits ? measure(source, words) : [];
}

function measure(source: SiteSource, words: readonly string[]): readonly NewRoot[] {
  const { items } = takeInventory({ ...source, included: [...source.included, ...words] });
  return words.map((word) => {
    const own = items.filter(({ path, names }) =>
      [path, ...names].some((one) => coversPath(word, one)),
    );
    const sum = (unit: "files" | "bytes") => own.reduce((all, one) => all + one[unit], 0);
    return { word, files: sum("files"), bytes: sum("bytes") };
  });
}
