/** Finds the roots and certificates that a deployment may offer to include, instead of refusing. */
import { VALUE_LENGTH_MAX } from "../../agent/core/configuration/index.ts";
import type { DeployStop, NewRoot } from "../../agent/core/deployment/index.ts";
import { coversPath } from "../../base/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { realOf } from "../files/real-paths.ts";
import { chooseIncluded } from "../inventory/choose-files.ts";
import { type SiteSource, takeInventory } from "../inventory/index.ts";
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
  const words = chooseIncluded(source, []).filter((word) => roots.some((one) => covers(word, one)));
  const included = [...source.included, ...words];
  const isAll = lacking.every((one) => words.some((word) => covers(word, one)));
  if (!isAll || included.join(" ").length > VALUE_LENGTH_MAX) return [];
  const { items } = takeInventory({ ...source, included });
  return words.map((word) => {
    const own = items.filter(({ path, names }) =>
      [path, ...names].some((one) => coversPath(word, one)),
    );
    const sum = (unit: "files" | "bytes") => own.reduce((all, one) => all + one[unit], 0);
    return { word, files: sum("files"), bytes: sum("bytes") };
  });
}
