/** The refusal of a command that would make closed files public. */
import type { DeployStop } from "../../agent/core/deployment/index.ts";
import { isWithin, listParents, shellWord } from "../../base/index.ts";
import { counted } from "./listing-parts.ts";

const PATHS_SHOWN = 5;

/** The cause, and the two ways on. */
export function renderOpening(stop: DeployStop): readonly string[] {
  const { node, subject, opened = [subject], staying = [] } = stop;
  const count = Number(stop.detail ?? opened.length);
  const shown = opened.slice(0, PATHS_SHOWN);
  const more = count > shown.length ? ` and ${count - shown.length} more` : "";
  const [have, them] = count === 1 ? ["has", "it"] : ["have", "them"];
  // A folder takes back only what was not written since the deployment.
  const deployed = new Set(
    staying.flatMap(({ why, paths }) => (why === "lost" || (more && why === "later") ? [] : paths)),
  );
  const folder = listParents(subject).findLast((one) =>
    opened.every((path) => isWithin(path, one)),
  );
  const words = (more === "" ? shown : [folder ?? "/"]).map(shellWord).join(" ");
  const isDeployed = count === opened.length && opened.every((path) => deployed.has(path));
  return [
    `This would make ${counted(count, "file")} public on ${node}, which ${have} only ever been ` +
      `behind a login or an access rule: ${shown.map((path) => `"${path}"`).join(", ")}${more}.`,
    isDeployed
      ? `Add --force to publish ${them}, or take ${them} back too with: --with-content ${words}`
      : `Move ${them} out of the site first, or add --force to publish ${them}.`,
  ];
}
