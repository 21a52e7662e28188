/**
 * Another user's link is not followed to a target that is missing, or that is not that user's. So
 * the manifests lack its target, and only tell whether the link leads anywhere.
 */
import type { SiteDifference } from "../../base/index.ts";
import type { Hosts } from "./compare-manifests.ts";

const REPORTED_MAX = 100;

/** The targets that one host lacks, although the same link leads somewhere on the other. */
export function listDangling(hosts: Hosts): readonly Omit<SiteDifference, "sinceWallMs">[] {
  return (["here", "there"] as const).flatMap((side) => {
    const lacking = side === "here" ? "there" : "here";
    const [own, other] = [hosts[side], hosts[lacking]];
    const found = other.ends.flatMap(({ link, path, isMissing }) => {
      // Where both hosts have looked at the target, it is compared like any other path.
      if (!isMissing || (own.find(path) !== null && other.find(path) !== null)) return [];
      if (own.entries.get(link)?.content !== other.entries.get(link)?.content) return [];
      const entry = own.entries.get(path);
      if (!entry && !own.ends.some((one) => one.link === link && !one.isMissing)) return [];
      const gates = { here: [], there: [], [side]: own.itemOf(path)?.gates ?? [] };
      return {
        ...{ path, kind: entry?.kind ?? "folder", siteKind: "content", names: [], changedOn: side },
        ...{ here: "", there: "", [side]: `the target of ${link}`, isCopied: false },
        ...(entry === undefined ? { foreignLink: link } : { gates }),
      } as const;
    });
    return [...new Map(found.map((one) => [one.path, one])).values()].slice(0, REPORTED_MAX);
  });
}
