/** Tells whether clients would miss data of a server if its virtual IP moved. */
import { isOfOneHost } from "../../agent/core/deployment/index.ts";
import { parseBoolean } from "../../base/index.ts";
import { DATABASE_NAME, isDatabase } from "../files/databases.ts";
import { lstatOf } from "../files/real-paths.ts";
import { walk } from "../files/walk.ts";
import { isGenerated } from "../plan/by-products.ts";
import { ENTRIES_MAX, takeInventory } from "./inventory.ts";
import type { SiteSource } from "./site-source.ts";

/**
 * True for a unit that is restarted in place, because it has data. Without `deploy_restart` only a
 * database counts: such a pair may be an older one, whose restarts have lost no request so far.
 */
export function restartsInPlace(
  source: SiteSource,
  parameters: Readonly<Record<string, string>>,
): boolean {
  if (source.writer === undefined) return false;
  const { stores = [] } = source.writer;
  const included = takeInventory(source).items.flatMap(({ path, data }) =>
    data === undefined || isOfOneHost(path) || isGenerated(path) ? [] : path,
  );
  if (parseBoolean(parameters["deploy_restart"] ?? "")) return stores.length + included.length > 0;
  return stores.some((path) => DATABASE_NAME.test(path)) || included.some(hasDatabase);
}

function hasDatabase(top: string): boolean {
  let isFound = false;
  walk(top, {
    ...{ entriesMax: ENTRIES_MAX.writable, isData: true, onUnread: () => "pass" },
    visit: (path, held) => {
      const stat = lstatOf(held);
      isFound = isDatabase(path, stat);
      return isFound ? "stop" : stat?.isDirectory() ? "enter" : "pass";
    },
  });
  return isFound;
}
