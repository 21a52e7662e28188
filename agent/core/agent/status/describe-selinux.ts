/** The finding for SELinux settings in which the standby differs from the host that serves. */
import { parseSelinuxName, SELINUX_MODE, selinuxCommand } from "../../../../base/index.ts";
import { type Finding, findingOf } from "../../model/index.ts";
import { compareNodes } from "../queries/inspected.ts";
import { holdsAddress } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/** More commands than this are hard to read. The rest follows once these are done. */
const COMMANDS_MAX = 5;

/** Without exactly one serving host there is no reference, and the settings are plain drift. */
export function explainSelinux(state: AgentState): readonly Finding[] {
  const differing = (compareNodes(state)?.differences ?? []).flatMap((one) => {
    const setting = parseSelinuxName(one.name);
    return setting === null ? [] : [{ ...one, setting }];
  });
  const [first] = differing;
  if (first === undefined || !hasComparableSelinux(state)) return [];
  const isHere = holdsAddress(state, true);
  if (isHere === holdsAddress(state, false) || isBlocked(state, isHere)) return [];
  const { local, peer } = state.identity;
  const [active, node] = isHere ? [local.name, peer.name] : [peer.name, local.name];
  // Readiness advises such a rule for a mislabelled log, and the other host needs it as well.
  const isStandbyAhead = differing.every(
    ({ setting, here, there }) =>
      setting.kind === "rule" && (isHere ? here : there) === "" && /^httpd_/.test(here + there),
  );
  const commands = differing
    .slice(0, COMMANDS_MAX)
    .map(({ setting, here, there }) =>
      isHere !== isStandbyAhead
        ? selinuxCommand(setting, there, here)
        : selinuxCommand(setting, here, there),
    );
  const more = differing.length > 1 ? ` and ${differing.length - 1} more` : "";
  return [
    findingOf("selinux-differs", {
      node,
      summary: `SELinux differs on ${node}`,
      text: `${node} differs from ${active}, which serves: ${first.name}${more}`,
      fix: `on ${isStandbyAhead ? active : node}: ${commands.join("; ")}`,
    }),
  ];
}

/** The settings of a host that could not start its server again must not spread. */
function isBlocked({ inspections }: AgentState, isHere: boolean): boolean {
  const { resources = [] } = inspections[isHere ? "here" : "there"]?.inspection ?? {};
  return resources.some(({ findings }) => findings.some(({ severity }) => severity === "blocks"));
}

/** A host without SELinux reports no settings, and another release may report other ones. */
function hasComparableSelinux({ inspections, identity, meeting }: AgentState): boolean {
  const hasSelinux = [inspections.here, inspections.there].every((known) =>
    known?.inspection.resources.some(({ facts }) =>
      facts.some(({ name }) => name === SELINUX_MODE),
    ),
  );
  return hasSelinux && meeting.peerHello?.release === identity.release;
}
