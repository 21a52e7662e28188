/** The stick tables that a reload of HAProxy empties. They are not compared between the hosts. */
import type { RuntimeItem } from "../../../base/index.ts";
import { askEach } from "../ask-haproxy.ts";
import type { RunningHaproxy } from "./read-patterns.ts";

/** The stick tables without peers that have entries, or may have some. */
export async function listFilledTables(server: RunningHaproxy): Promise<readonly RuntimeItem[]> {
  const { tablesWithoutPeers } = server.configured;
  if (tablesWithoutPeers.length === 0) return [];
  const [lines] = await askEach(server, ["show table"]);
  const isFilled = (name: string): boolean =>
    lines?.some((line) => line.startsWith(`# table: ${name},`) && /used:[1-9]/.test(line)) ?? true;
  return tablesWithoutPeers.filter(isFilled).map((name) => ({
    name: `table/${name}`,
    label: `stick table ${name} (it has no peers)`,
    state: lines ? "automatic" : "unknown",
    digest: "",
  }));
}
