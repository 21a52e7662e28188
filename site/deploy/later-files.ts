/**
 * Finds the files of a newly included place that the target has written no earlier than the source.
 * That host may have served before, and a deployment includes a new root by itself, so they stay.
 */
import { byPath } from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { type ContentSurvey, listNewPlaces } from "../plan/plan-content.ts";
import { ask, type Host } from "./deploy-host.ts";

/** The files of a distribution do not count, however late they were installed. */
export async function findLater(host: Host, survey: ContentSurvey): Promise<ReadonlySet<string>> {
  const { layout, source, target } = survey;
  const places = listNewPlaces(survey);
  if (places.length === 0) return new Set();
  const ours = byPath([...source.scan.files, ...source.scan.data]);
  const entries = [...target.scan.files, ...target.scan.data].filter(({ path, kind, content }) => {
    const isRival = kind === "file" && ours.has(path) && ours.get(path)?.content !== content;
    return isRival && places.some((top) => isWithin(path, top));
  });
  if (entries.length === 0) return new Set();
  const offered = entries.map((one) => ours.get(one.path) ?? one);
  const [here, there] = await Promise.all([
    ask(host, source.node, { kind: "origins", layout, entries: offered, withStock: false }),
    ask(host, target.node, { kind: "origins", layout, entries, withStock: true }),
  ]);
  const later = entries.filter(
    (_, at) => (there.writtenAtMs[at] ?? 0) >= (here.writtenAtMs[at] ?? 0),
  );
  return new Set(later.map(({ path }) => path).filter((path) => !there.stock.includes(path)));
}
