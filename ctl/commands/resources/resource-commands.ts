/** `lbctl resource …`: commands that make and change resources. */
import type { Command } from "commander";
import { listResources } from "../../../agent/core/configuration/index.ts";
import { listPrimitives, withoutNumber } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed, refuseAll, refused } from "../../ctl-error.ts";
import { expectResources, primitivesNamed } from "../../named-resources.ts";
import {
  type CreateOptions,
  parseClone,
  parseCreate,
  parseDisable,
  parseGroup,
  parseIds,
  parseMeta,
  parseOperationChange,
  parseUnclone,
  parseUpdate,
} from "../../parse/parse-resource.ts";
import { renderResourcesConfig } from "../../render/configuration/render-resource-config.ts";
import { renderResourceList } from "../../render/render-resources.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { unknownResource } from "../../unknown-name.ts";
import { readLiveInput } from "../asking/read-facts.ts";
import {
  addCommand,
  addFamily,
  applyAndReport,
  type CommandSpec,
  change,
  FORCE,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  isPlanned,
  type Options,
  optionPlace,
  optionText,
  SHOW_SECRETS,
  show,
  showParameters,
  WAIT,
} from "../command-kit.ts";
import { parseWait } from "../wait-until-stable.ts";
import { addResourceAgentCommands } from "./agent-commands.ts";
import { addCheckCommand } from "./check-commands.ts";
import { addDebugCommands } from "./debug-commands.ts";
import { addDefaultsCommand } from "./defaults-commands.ts";
import { deleteResources } from "./delete-resources.ts";
import { expectPlaces, placeOf } from "./expect-places.ts";
import { addFailureCommands } from "./failure-commands.ts";
import { enableResources, manageResources, unmanageResources } from "./manage-resources.ts";
import { addPlacementCommands } from "./placement-commands.ts";
import { addRelocateCommands } from "./relocate-commands.ts";
import { addUtilizationCommand } from "./utilization-commands.ts";

const ACTIVE = ["--hide-inactive", "show only active resources"] as const;
const DISABLING = [
  ["--simulate", "the same as --plan"],
  ["--brief", "accepted for pcs compatibility"],
  ["--no-strict", "with --safe: others may move, but none may stop"],
  WAIT,
] as const;
const PLACE = [
  ["--before <id>", "in the group, before this resource"],
  ["--after <id>", "in the group, after this resource"],
] as const;

/** Effects on other resources that `--no-strict` still refuses; they may move or restart. */
const HARMFUL: readonly string[] = ["stop", "demote"];

export function addResourceCommands(program: Command, session: Session): void {
  const run = (words: readonly string[], options: Options) => showList(session, words, options);
  const resource = addFamily(program, {
    name: "resource",
    summary: "create, change, move and repair resources",
    options: [ACTIVE, FORMAT],
    run,
  });
  const add = (spec: CommandSpec) => addCommand(resource, spec);
  add({
    name: "status [ID...]",
    summary: "show where resources run",
    options: [ACTIVE, FORMAT],
    run,
  });
  addCreateCommands(add, session);
  addMetaCommands(add, session);
  addDisableCommands(add, session);
  addOperationCommands(resource, session);
  addGroupCommands(resource, session);
  addCloneCommands(resource, session);
  addUtilizationCommand(resource, session);
  addDefaultsCommand(
    resource,
    session,
    "resource",
    "set meta attributes for all resources that do not set them",
  );
  add({
    name: "config [ID...]",
    summary: "show how resources are configured",
    options: [SHOW_SECRETS, FORMAT],
    aliases: ["show"],
    run: (words, options) => showConfig(session, words, options),
  });
  addPlacementCommands(resource, session);
  addRelocateCommands(resource, session);
  addFailureCommands(resource, session);
  addResourceAgentCommands(resource, session);
  addCheckCommand(resource, session);
  addDebugCommands(resource, session);
}

type Add = (spec: CommandSpec) => Command;

function addCreateCommands(add: Add, session: Session): void {
  add({
    name:
      "create ID AGENT [NAME=VALUE...] [op ACTION NAME=VALUE...] [meta NAME=VALUE...] " +
      "[clone|promotable [CLONE-ID] [NAME=VALUE...]]",
    summary: "create a resource",
    options: [
      ["--group <id>", "put it into this group, which is created if it is missing"],
      ...PLACE,
      ["--disabled", "do not start it"],
      ["--no-default-ops", "leave out the operations that the agent recommends"],
      ["--agent-validation", "accepted for pcs compatibility; the agent always validates"],
      FORCE,
      WAIT,
    ],
    run: (words, options) => create(session, words, options),
  });
  add({
    name: "update ID [NAME=VALUE...] [op ...] [meta ...]",
    summary: "change parameters; an empty value removes one",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseUpdate(words)], options),
  });
  add({
    name: "delete ID...",
    summary: "stop and remove resources, with their constraints",
    options: [IGNORED_FORCE, WAIT],
    aliases: ["remove"],
    run: (words, options) => deleteResources(session, words, options),
  });
}

function create(session: Session, words: readonly string[], options: Options): Promise<void> {
  const wanted = parseCreate(words, readCreateOptions(options));
  return session.withAgent(async (agent) => {
    const apply = { withoutDefaultOperations: options["defaultOps"] === false };
    await applyAndReport(session, agent, { changes: [wanted], options, apply });
    if (parseWait(options["wait"]) === null) return;
    const place = await placeOf(agent, words[0] ?? "");
    if (place.nodes.length > 0 || isGiven(options, "disabled")) session.terminal.out(place.text);
    else throw failed(place.text);
  });
}

function readCreateOptions(options: Options): CreateOptions {
  const group = optionText(options, "group");
  return {
    ...(group === undefined ? {} : { group }),
    ...readPlace(options),
    isDisabled: isGiven(options, "disabled"),
  };
}

function readPlace(options: Options): Pick<CreateOptions, "before" | "after"> {
  const place = optionPlace(options);
  if (place.before === undefined || place.after === undefined) return place;
  throw refused("--before and --after are mutually exclusive");
}

function addMetaCommands(add: Add, session: Session): void {
  add({
    name: "meta ID NAME=[VALUE]...",
    summary: "set meta attributes; an empty value removes one",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseMeta(words)], options),
  });
  add({
    name: "manage ID...",
    summary: "let the cluster start and stop resources",
    options: [["--monitor", "also enable their monitors"], WAIT],
    run: (words, options) => manageResources(session, parseIds(words, "manage"), options),
  });
  add({
    name: "enable ID...",
    summary: "let the cluster start resources",
    options: [WAIT],
    run: (words, options) => enableResources(session, parseIds(words, "enable"), options),
  });
  add({
    name: "unmanage ID...",
    summary: "leave resources as they are",
    options: [["--monitor", "also disable their monitors"], WAIT],
    run: (words, options) => unmanageResources(session, parseIds(words, "unmanage"), options),
  });
}

function addDisableCommands(add: Add, session: Session): void {
  add({
    name: "disable ID...",
    summary: "stop resources and keep them stopped",
    options: [
      ["--safe", "only if no other resource is stopped, started or moved by it"],
      ...DISABLING,
    ],
    run: (words, options) => disable(session, words, options),
  });
  add({
    name: "safe-disable ID...",
    summary: "the same as disable --safe",
    options: DISABLING,
    run: (words, options) => disable(session, words, { ...options, safe: true }),
  });
}

function addOperationCommands(resource: Command, session: Session): void {
  const operation = addFamily(resource, {
    name: "op",
    summary: "add and remove operations of a resource",
  });
  addCommand(operation, {
    name: "add ID ACTION NAME=VALUE...",
    summary: "add an operation",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseOperationChange("add", words)], options),
  });
  addCommand(operation, {
    name: "remove ID ACTION [NAME=VALUE...]",
    summary: "remove an operation, given its action and options or its id",
    aliases: ["delete"],
    options: [WAIT],
    run: (words, options) => removeOperation(session, words, options),
  });
  addDefaultsCommand(
    operation,
    session,
    "operation",
    "set options for all operations that do not set them",
  );
}

function removeOperation(
  session: Session,
  words: readonly string[],
  options: Options,
): Promise<void> {
  const [id] = words;
  if (words.length !== 1 || id === undefined) {
    return change(session, [parseOperationChange("remove", words)], options);
  }
  return session.withAgent(async (agent) => {
    const owner = listPrimitives(await agent.getCib()).find(({ operations }) =>
      operations.some((operation) => operation.id === id),
    );
    if (owner === undefined) throw refused(`unable to find operation id: ${id}`);
    const operation = { name: id, options: {} };
    const changes = [{ kind: "removeOperation", id: owner.id, operation }] as const;
    await applyAndReport(session, agent, { changes, options });
  });
}

function addGroupCommands(resource: Command, session: Session): void {
  const group = addFamily(resource, {
    name: "group",
    summary: "run resources together, one after the other",
  });
  addCommand(group, {
    name: "add GROUP ID...",
    summary: "put resources into a group, and create it if it is missing",
    options: [...PLACE, FORCE, WAIT],
    run: (words, options) =>
      change(session, [parseGroup("add", words, readPlace(options))], options),
  });
  addCommand(group, {
    name: "remove GROUP [ID...]",
    summary: "remove resources from a group; by default all of them",
    aliases: ["delete"],
    options: [WAIT],
    run: (words, options) => change(session, [parseGroup("remove", words)], options),
  });
  addCommand(group, {
    name: "list",
    summary: "show groups and their members",
    options: [FORMAT],
    run: (_words, options) =>
      session.withAgent(async (agent) => {
        const groups = listResources(await agent.getCib()).filter((each) => each.kind === "group");
        show(session, options, {
          facts: groups.map(({ id, members }) => ({ id, members: members.map((one) => one.id) })),
          render: (facts) =>
            facts.map(({ id, members }) => `${id}: ${members.join(" ")}`).join("\n"),
        });
      }),
  });
}

function showList(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const status = await agent.getStatus();
    const found = ids.length === 0 ? status.resources : expectResources(status, ids);
    const isHidden = isGiven(options, "hideInactive");
    const shown = found.filter(({ nodes }) => !isHidden || nodes.length > 0);
    show(session, options, {
      facts: shown,
      render: (resources) =>
        resources.length === 0
          ? `NO ${found.length === 0 ? "resources configured" : "active resources"}`
          : renderResourceList(inLines(status), resources, "  ").join("\n"),
    });
  });
}

function showConfig(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const all = listResources(cib);
    const unknown = ids.filter((id) => !all.some((each) => each.id === id));
    refuseAll(unknown.map((id) => unknownResource(id, cib)));
    const found = ids.length === 0 ? cib.resources : all.filter(({ id }) => ids.includes(id));
    await showParameters(session, options, {
      facts: found,
      render: (chosen) =>
        chosen.length === 0 ? "NO resources configured" : renderResourcesConfig(chosen).join("\n"),
    });
  });
}

function addCloneCommands(resource: Command, session: Session): void {
  addCommand(resource, {
    name: "clone ID [CLONE-ID] [NAME=VALUE...]",
    summary: "run a resource or group on both nodes at once",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseClone("clone", words)], options),
  });
  addCommand(resource, {
    name: "promotable ID [CLONE-ID] [NAME=VALUE...]",
    summary: "run a resource or group on both nodes, and promote one instance",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseClone("promotable", words)], options),
  });
  addCommand(resource, {
    name: "unclone ID",
    summary: "turn a clone into a single resource again",
    options: [WAIT],
    run: (words, options) => change(session, [parseUnclone(words)], options),
  });
}

/** Disables the resources; with `--wait` it fails if one of them keeps running. */
function disable(session: Session, words: readonly string[], options: Options): Promise<void> {
  const changes = parseDisable(words);
  return session.withAgent(async (agent) => {
    if (isGiven(options, "safe") && !isPlanned(options))
      await refuseSideEffects(agent, words, options);
    await applyAndReport(session, agent, { changes, options });
    await expectPlaces(agent, words, { options, isRunning: false });
  });
}

/** Throws with the effects that disabling these resources would have on others. */
async function refuseSideEffects(
  agent: AgentClient,
  words: readonly string[],
  options: Options,
): Promise<void> {
  const present = await readLiveInput(agent);
  const { input } = await agent.apply(parseDisable(words), { isDryRun: true });
  const { planEffects } = await import("../../what-if/index.ts");
  const meant = primitivesNamed(present.cib, words);
  const others = planEffects(present, input ?? present).effects.filter(
    ({ resource, what }) =>
      (resource === null || !meant.has(withoutNumber(resource))) &&
      (options["strict"] !== false || HARMFUL.includes(what)),
  );
  if (others.length === 0) return;
  const { renderEffect } = await import("../../render/transition/render-transition-plan.ts");
  const lines = others.map((effect) => `it also ${renderEffect(effect)}`);
  throw failed("not disabled, because that would affect other resources", ...lines);
}
