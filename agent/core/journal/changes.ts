/** The changes that people make, and the inner steps that carry them out. */
import type { ClusterEvent, EventCode } from "../model/index.ts";
import { outerCommandOf } from "./event-words.ts";
import { findCauses } from "./find-failover.ts";
import { isCommand, readOperation } from "./read-facts.ts";

/** The steps of one `init` or `join` are less than this apart. */
const STEPS_APART_MS = 600_000;
/** An edit that is deployed within this time is a part of that deployment. */
const EDIT_MS = 900_000;
const AT_ONCE_MS = 1000;
/** The authors of the commands of `lb-deploy`. */
const DEPLOYER = /^(?:deployment \d+|certificate deployment)$/;
/** Events that follow from an inner step, and are no news while all goes well. */
const ROUTINE: readonly EventCode[] = ["transitionStarted", "operationFinished"];

/** True for a change of the configuration, of a site, of a certificate or of a backend. */
export function isChange({ code, fields }: ClusterEvent): boolean {
  if (code === "deploymentEnded") return fields["stop"] === undefined;
  if (code === "commandGiven") return fields["what"] === "orderBackends";
  return code === "cibCommitted" || code === "certificatesDeployed";
}

/** The ids of those ordered events that the one line of a change stands for. */
export function findInnerSteps(events: readonly ClusterEvent[]): ReadonlySet<string> {
  const causes = findCauses(events);
  const steps = new Set<string>();
  const hidden = new Set(listEndedParts(events));
  let outer = { command: "", atWallMs: -Infinity };
  let lastCommand: ClusterEvent | undefined;
  for (const event of events) {
    const { id, code, atWallMs, fields } = event;
    const command = isCommand(event) ? outerCommandOf(fields) : null;
    if (command !== null) {
      // The first step stands for the command.
      if (command === outer.command && atWallMs - outer.atWallMs < STEPS_APART_MS) hidden.add(id);
      outer = { command, atWallMs };
      steps.add(id);
    }
    const step = lastCommand !== undefined && steps.has(lastCommand.id) ? lastCommand : null;
    const isEffect =
      (ROUTINE.includes(code) && steps.has(causes.get(id) ?? "")) ||
      (step !== null && followsStep(event, step));
    if (isOfDeployment(event) || (isEffect && readOperation(event)?.isFailure !== true)) {
      hidden.add(id);
      steps.add(id);
    }
    if (isCommand(event)) lastCommand = event;
  }
  return hidden;
}

function isOfDeployment(event: ClusterEvent): boolean {
  const { code, fields } = event;
  if (code === "stepsAside" || code === "asideEnded") return fields["cause"] === "deployment";
  return isCommand(event) && DEPLOYER.test(fields["by"] ?? "");
}

/** Two effects that have no plan, and so no known cause. */
function followsStep(event: ClusterEvent, step: ClusterEvent): boolean {
  const { what } = step.fields;
  if (event.code === "takeoverAllowed")
    return what === "unblockQuorum" && event.atWallMs - step.atWallMs < AT_ONCE_MS;
  return what === "reloadResource" && readOperation(event)?.operation === "reload";
}

/** The beginnings of deployments that have ended, and the warnings that they have dealt with. */
function listEndedParts(events: readonly ClusterEvent[]): readonly string[] {
  const ends = new Map<string | undefined, ClusterEvent>();
  return events.toReversed().flatMap((event) => {
    const { id, code, atWallMs, fields } = event;
    if (code === "deploymentEnded") ends.set(fields["resource"], event);
    const end = ends.get(fields["resource"]);
    if (end === undefined) return [];
    if (code === "deploymentBegun") return end.fields["revision"] === fields["revision"] ? id : [];
    const isUnread = code === "readinessWarned" && fields["check"] === "files-unread";
    return isUnread && end.atWallMs - atWallMs < EDIT_MS ? id : [];
  });
}
