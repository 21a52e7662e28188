/**
 * The session for commands that change something. Before a change, the user is told what it stops
 * or moves. With `--plan` only that is shown, and nothing changes.
 */

import { findResource, unknownResource } from "../../../agent/core/configuration/index.ts";
import {
  type Command as ClusterCommand,
  type ClusterStatus,
  isReleasedWord,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { hideSecrets } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, EXIT, failed, refusedBy } from "../../ctl-error.ts";
import { type Audience, forecastingAgent } from "../../forecast/index.ts";
import type { Session } from "../../session.ts";
import { renderJson } from "../../shown-facts.ts";
import type { Effect } from "../../what-if/index.ts";
import {
  isGiven,
  isJson,
  isPlanned,
  type Options,
  optionText,
  printNotes,
} from "../command-kit.ts";
import { confirmingAgent } from "../configuration/confirming-agent.ts";
import { fileAgent } from "../configuration/file-agent.ts";
import { readLiveInput } from "./read-facts.ts";

/** A session, and `begin`, which gives it the options of the command that is about to run. */
interface PlanningSession {
  readonly session: Session;
  begin(options: Options): void;
}

/** The session for all commands of one run: with `--plan` the first change ends the command. */
export function planningSession(session: Session): PlanningSession {
  let options: Options = {};
  return {
    session: {
      ...session,
      withAgent: (use) =>
        session.withAgent((connected) => {
          const { file, terminal } = session;
          if (file !== undefined) return use(fileAgent(connected, file, terminal));
          const within = optionText(options, "confirmWithin");
          const agent = within === undefined ? connected : confirmingAgent(connected, within);
          if (isPlanned(options)) return use(planningAgent(session, agent, options));
          // A request that the agent refuses gets no forecast and no question.
          if (agent.isForReaders === true) return use(agent);
          return use(forecastingAgent(agent, audienceOf(session, options)));
        }),
    },
    begin: (given) => {
      options = given;
    },
  };
}

/** The terminal for forecasts, and whether the user has agreed beforehand (`--yes`). */
export function audienceOf({ terminal }: Session, options: Options): Audience {
  return { terminal, isAgreed: isGiven(options, "yes") };
}

function planningAgent(session: Session, agent: AgentClient, options: Options): AgentClient {
  return {
    ...agent,
    apply: async (changes, how = {}) => {
      if (how.isDryRun === true) return agent.apply(changes, how);
      const present = await readLiveInput(agent);
      const { notes, input } = await agent.apply(changes, { ...how, isDryRun: true });
      return showPlan(session, options, { present, changed: input ?? present, notes });
    },
    runCommand: async (command) => {
      const [present, status, { supposeCommand, tellCommand }] = await Promise.all([
        readLiveInput(agent),
        agent.getStatus(),
        import("../../what-if/index.ts"),
      ]);
      checkCommand(present, command, status);
      const changed = supposeCommand(present, command, status.localNode);
      const tell: PlanInQuestion["tell"] = (effects) => tellCommand(effects, command, present);
      return showPlan(session, options, { present, changed, notes: [], tell });
    },
  };
}

function checkCommand(
  input: SchedulerInput,
  command: ClusterCommand,
  { localNode, nodes }: ClusterStatus,
): void {
  if (command.kind === "setTransientAttributes" && command.node !== localNode) {
    const { node } = command;
    // The agent passes them on to a peer that is online.
    if (nodes.some(({ name, isOnline }) => name === node && isOnline)) return;
    throw failed(`attributes of ${node}: set them on that node; this is ${localNode}`);
  }
  if (!("resource" in command) || command.resource === null) return;
  const { resource } = command;
  if (isKnownResource(input, resource)) return;
  throw refusedBy([unknownResource(input.cib, resource)]);
}

function isKnownResource({ cib, histories }: SchedulerInput, id: ResourceId): boolean {
  if (findResource(cib, id) !== null || findResource(cib, withoutNumber(id)) !== null) {
    return true;
  }
  return histories.some(({ resources }) => resources.some(({ resource }) => resource === id));
}

interface PlanInQuestion {
  readonly present: SchedulerInput;
  readonly changed: SchedulerInput;
  readonly notes: readonly string[];
  /** Adjusts the effects with facts that only the command has. */
  readonly tell?: (effects: readonly Effect[]) => readonly Effect[];
}

async function showPlan(
  session: Session,
  options: Options,
  { present, changed, notes, tell = (effects) => effects }: PlanInQuestion,
): Promise<never> {
  const { planEffects } = await import("../../what-if/index.ts");
  const planned = planEffects(present, changed);
  const effects = { ...planned, effects: tell(planned.effects) };
  if (isJson(options)) {
    session.terminal.data(renderJson(hideSecrets({ notes, ...effects })));
  } else {
    const { renderPlan } = await import("../../render/transition/render-transition-plan.ts");
    session.terminal.out(renderPlan(effects));
    // Only warnings and removals: notes about additions belong to a change that was really made.
    const shown = notes.filter(
      (note) => isReleasedWord("warning-note", note) || isReleasedWord("removal-note", note),
    );
    printNotes(
      session,
      shown.map((note) => note.replace(/^Removing /, "Would remove ")),
    );
  }
  throw new CtlError(EXIT.done);
}
