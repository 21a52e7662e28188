/** Findings about data and uploads that one host has never got. */
import {
  coversPath,
  isWithin,
  type MissingData,
  nameFirst,
  renderRsync,
  type SiteReport,
  shellWord,
} from "../../../../base/index.ts";
import {
  acceptsData,
  type Finding,
  findingOf,
  inSentences,
  readProperty,
  splitDriftEntries,
} from "../../model/index.ts";
import { isPartOff } from "../queries/failed-parts.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { holdsAddress } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

const NAMED_MAX = 3;
/** Most paths in one command. The others are reported once these have been copied or accepted. */
const COMMANDED_MAX = 20;

/** One finding for each server and each host that lacks data of it. */
export function explainMissingData(state: AgentState): readonly Finding[] {
  if (!hasPeer(state) || isPartOff(state, "drift")) return [];
  const entries = splitDriftEntries(readProperty(state.cib.properties, "drift-ignore"));
  const isAccepted = ({ name, path }: MissingData): boolean =>
    [name, path].some((one) => entries.some((is) => acceptsData(is, one) || coversPath(is, one)));
  return state.inspections.sites.flatMap((report) => {
    const { missingData = [], differences } = report;
    // Pages that are being published have some time to reach the other host.
    const isOnItsWay = ({ path }: MissingData): boolean =>
      differences.some(
        (one) => one.isNew && one.siteKind === "content" && isWithin(path, one.path),
      );
    const open = missingData.filter((one) => !isAccepted(one) && !isOnItsWay(one));
    return (["here", "there"] as const).flatMap((from) => {
      const missing = open.filter((one) => one.from === from);
      return missing.length === 0 ? [] : describe(state, report, { missing, entries });
    });
  });
}

function describe(
  state: AgentState,
  { resource, folder }: SiteReport,
  { missing, entries }: { missing: readonly MissingData[]; entries: readonly string[] },
): Finding {
  const { local, peer } = state.identity;
  const isFromHere = missing[0]?.from === "here";
  const [source, node] = isFromHere ? [local.name, peer.name] : [peer.name, local.name];
  const paths = missing.map(({ name }) => name);
  const summary = `${node} has never got the data in ${nameFirst(paths, NAMED_MAX)}`;
  const isMissedNow = holdsAddress(state, !isFromHere);
  const hasDatabase = missing.some((one) => one.hasDatabase);
  const commanded = missing.slice(0, COMMANDED_MAX);
  // An entry cannot have a blank.
  const accepted = commanded.map(({ name }) => `data:${name.replaceAll(/\s/g, "*")}`);
  const accept = `drift-ignore=${[...entries, ...accepted].join(" ")}`;
  const copy = renderRsync({
    to: node,
    paths: commanded.map(({ path }) => path),
    gates: commanded.flatMap(({ gates }) => gates),
    keepsIn: `${folder.split("/").slice(0, -2).join("/")}/removed-files/${missing[0]?.sinceWallMs}`,
  });
  // Clients have written to both databases, and a copy would hide the rows of one.
  const needsMerge = isMissedNow && hasDatabase;
  const text = inSentences(
    summary,
    isMissedNow
      ? `Clients miss it now, and only ${source} has it`
      : "After a move, clients miss it",
    needsMerge ? `Move back to ${source}, or merge the databases by hand` : "",
    hasDatabase && !needsMerge ? "Copy a database only while nothing writes to it" : "",
    `To accept this, run: lbctl property set ${shellWord(accept)}`,
  );
  const fix = needsMerge ? {} : { fix: `on ${source}: ${copy}` };
  return findingOf("data-missing", { node, resource, summary, text, paths, ...fix });
}
