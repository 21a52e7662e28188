/**
 * The session for commands that change something. Before a change, the user is told what it stops
 * or moves. With `--plan` only that is shown, and nothing changes.
 */
import {
  findResource,
  hasSameContent,
  unknownResource,
} from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type Command as ClusterCommand,
  type ClusterStatus,
  isReleasedWord,
  RELEASE,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { assert, hideSecrets, visibleLine } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import type { Note } from "../../cib-xml/index.ts";
import { CtlError, EXIT, failed, refusedBy } from "../../ctl-error.ts";
import { type Audience, forecastingAgent, listDangers } from "../../forecast/forecasting-agent.ts";
import { type Intent, intentOfChanges, intentOfCommand } from "../../forecast/intent.ts";
import type { Session } from "../../session.ts";
import { renderJson } from "../../shown-facts.ts";
import type { PlannedEffects } from "../../what-if/index.ts";
import { Call, type Options } from "../call.ts";
import { confirmingAgent, fileAgent } from "../configuration/file-agent.ts";
import { isInPlace, listTurns, rollPlan, warnOfGap } from "../resources/rolling-restart.ts";
import { QUERY_LIMITS, type ReadDocument, readCibFile } from "./read-text-file.ts";

/** The call of one command with these options: with `--plan` the first change ends it. */
export function planningCall(session: Session, options: Options): Call {
  const call = new Call(session, options);
  const wrap = (connected: AgentClient): AgentClient => {
    if (call.file !== undefined) return fileAgent(connected, call.file, call.terminal);
    const within = call.text("confirmWithin");
    const agent = within === undefined ? connected : confirmingAgent(connected, within);
    if (call.isPlanned()) return planningAgent(call, agent);
    // A request that the agent refuses gets no forecast and no question.
    return agent.isForReaders === true ? agent : forecastingAgent(agent, audienceOf(call));
  };
  const withAgent: Session["withAgent"] = (use) => session.withAgent((agent) => use(wrap(agent)));
  return new Call({ ...session, withAgent }, options);
}

/** The terminal for forecasts, and whether the user has agreed beforehand (`--yes`). */
export function audienceOf(call: Call): Audience {
  return { terminal: call.terminal, isAgreed: call.has("yes") };
}

function planningAgent(call: Call, agent: AgentClient): AgentClient {
  return {
    ...agent,
    apply: async (changes, how = {}) => {
      if (how.isDryRun === true) return agent.apply(changes, how);
      const present = await readLiveInput(agent);
      const { notes, input } = await agent.apply(changes, { ...how, isDryRun: true });
      const changed = input ?? present;
      // Any other change is spelled out in its command line.
      const isWhole = changes.some(({ kind }) => kind === "replaceConfiguration");
      const compared = isWhole && { compared: await compare(agent, present.cib, changed.cib) };
      const nodes = present.nodes.map(({ name }) => name);
      const intent = intentOfChanges(changes, present.cib, nodes);
      return showPlan(call, agent, { present, changed, intent, notes, ...compared });
    },
    runCommand: async (command) => {
      const [present, status, { supposeCommand, tellCommand }] = await Promise.all([
        readLiveInput(agent),
        agent.getStatus(),
        import("../../what-if/index.ts"),
      ]);
      checkCommand(present, command, status);
      const changed = supposeCommand(present, command, status.localNode);
      const isRestart = command.kind === "restartResource";
      const rolls =
        isRestart &&
        listTurns(status, command).length > 0 &&
        !(await isInPlace(call, status, command.resource));
      const tell: PlanInQuestion["tell"] = (plan) => {
        const told = { ...plan, effects: tellCommand(plan.effects, command, present) };
        return rolls ? rollPlan(told, status, command) : told;
      };
      const intent = intentOfCommand(command, present.cib, status.localNode);
      const warn = (plan: PlannedEffects) => (isRestart && !rolls ? warnOfGap(plan, status) : []);
      return showPlan(call, agent, { present, changed, intent, notes: [], tell, warn });
    },
  };
}

/** Whether two configurations differ, and the lines in which they do. */
async function compare(agent: AgentClient, present: Cib, planned: Cib) {
  const { compareConfigurations } = await import("../configuration/compare-configurations.ts");
  const { clusterName } = await agent.getStatus();
  const difference = await compareConfigurations(
    [
      { name: "present configuration", cib: present },
      { name: "planned configuration", cib: planned },
    ],
    { clusterName, release: RELEASE },
  );
  return { isChanged: !hasSameContent(present, planned), difference };
}

type Compared = Awaited<ReturnType<typeof compare>>;

function renderCompared({ isChanged, difference }: Compared): string {
  if (!isChanged) return "The configuration would stay as it is";
  return difference || "The configuration would change only in passwords, or in ids of its parts";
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
  readonly intent: Intent;
  readonly notes: readonly string[];
  readonly compared?: Compared;
  /** Adjusts the effects with facts that only the command has. */
  readonly tell?: (plan: PlannedEffects) => PlannedEffects;
  /** Dangers that only the command knows. */
  readonly warn?: (plan: PlannedEffects) => readonly string[];
}

async function showPlan(
  call: Call,
  agent: AgentClient,
  { present, changed, intent, notes, compared, tell = (effects) => effects, warn }: PlanInQuestion,
): Promise<never> {
  const [{ planEffects }, { judgeImpact }, { renderPlan }] = await Promise.all([
    import("../../what-if/index.ts"),
    import("../../forecast/judge-impact.ts"),
    import("../../render/transition/render-transition.ts"),
  ]);
  const effects = tell(planEffects(present, changed));
  const dangers = [
    ...(warn?.(effects) ?? []),
    ...(await listDangers(agent, judgeImpact(present, changed, intent))),
  ];
  const text = renderPlan(effects);
  if (call.isJson()) {
    call.terminal.data(renderJson(hideSecrets({ notes, ...compared, ...effects, dangers, text })));
  } else {
    if (compared !== undefined) call.terminal.out(renderCompared(compared));
    call.terminal.out(text);
    for (const danger of dangers) call.terminal.err(`Warning: ${visibleLine(danger)}`);
    // Only warnings and removals: notes about additions belong to a change that was really made.
    const shown = notes.filter(
      (note) => isReleasedWord("warning-note", note) || isReleasedWord("removal-note", note),
    );
    call.printNotes(shown.map((note) => note.replace(/^Removing /, "Would remove ")));
  }
  throw new CtlError(EXIT.done);
}

// Input of `simulate`, `explain` and `verify`: the cluster, or a CIB file (needs no agent).

export interface Facts {
  readonly input: SchedulerInput;
  /** Null: the live cluster. */
  readonly file: string | null;
  /** Items in the file that were not understood. */
  readonly notes: readonly Note[];
  /** The whole document; null: the live cluster. */
  readonly document: ReadDocument | null;
  /** The live cluster's status; null for a file. */
  readonly status: ClusterStatus | null;
}

/** The facts of a file, or of the live cluster when there is none. */
export async function readFacts(
  session: Session,
  file: string | undefined,
  limits = QUERY_LIMITS,
): Promise<Facts> {
  if (file !== undefined) {
    const document = await readCibFile(file, limits);
    return { input: document.input, file, notes: document.notes, document, status: null };
  }
  return session.withAgent(async (agent) => {
    const [input, status] = await Promise.all([readLiveInput(agent), agent.getStatus()]);
    return { input, file: null, notes: [], document: null, status };
  });
}

/** The input from which the agent of this host would schedule now. */
export async function readLiveInput(agent: AgentClient): Promise<SchedulerInput> {
  const { input } = await agent.apply([], { isDryRun: true });
  assert(input !== null, "the answer to a dry run has no input of the scheduler");
  return input;
}
