/** `lbctl stonith create` and the other commands that make, change and show fence devices. */
import type { Command } from "commander";
import {
  type Cib,
  type ClusterStatus,
  type Resource,
  withContents,
} from "../../../agent/core/model/index.ts";
import { badUsage, refuseAll, refused } from "../../ctl-error.ts";
import { parseCreate, parseDisable, parseIds, parseUpdate } from "../../parse/parse-resource.ts";
import { renderResourcesConfig } from "../../render/configuration/render-resource-config.ts";
import { renderResourceList } from "../../render/render-resources.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { unknownResource } from "../../unknown-name.ts";
import {
  addCommand,
  change,
  FORCE,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  type Options,
  SHOW_SECRETS,
  show,
  showParameters,
  WAIT,
} from "../command-kit.ts";
import { deleteResources } from "../resources/delete-resources.ts";
import { enableResources } from "../resources/manage-resources.ts";

const PREFIX = "stonith:";
const NONE = "NO stonith devices configured";

/** Adds these commands to `stonith`. */
export function addFenceDeviceCommands(stonith: Command, session: Session): void {
  addCommand(stonith, {
    name: "create ID AGENT [NAME=VALUE...] [op ACTION NAME=VALUE...] [meta NAME=VALUE...]",
    summary: "create a fence device",
    options: [
      ["--disabled", "do not use it yet"],
      ["--agent-validation", "accepted for pcs compatibility; the agent always validates"],
      FORCE,
      WAIT,
    ],
    run: (words, options) => create(session, words, options),
  });
  addCommand(stonith, {
    name: "update ID [NAME=VALUE...] [op ...] [meta ...]",
    summary: "change parameters; an empty value removes one",
    options: [FORCE, WAIT],
    run: (words, options) => change(session, [parseUpdate(words)], options),
  });
  addCommand(stonith, {
    name: "delete ID...",
    summary: "remove fence devices, with their levels",
    options: [IGNORED_FORCE, WAIT],
    aliases: ["remove"],
    run: async (words, options) => {
      await session.withAgent(async (agent) => refuseOthers(await agent.getCib(), words));
      await deleteResources(session, words, options);
    },
  });
  addCommand(stonith, {
    name: "enable ID...",
    summary: "use fence devices again",
    options: [WAIT],
    run: (words, options) => enableResources(session, parseIds(words, "enable"), options),
  });
  addCommand(stonith, {
    name: "disable ID...",
    summary: "do not use fence devices",
    options: [WAIT],
    run: (words, options) => change(session, parseDisable(words), options),
  });
  addCommand(stonith, {
    name: "config [ID...]",
    summary: "show how fence devices are configured",
    options: [SHOW_SECRETS, FORMAT],
    aliases: ["show"],
    run: (words, options) => showConfig(session, words, options),
  });
  addCommand(stonith, {
    name: "status [ID...]",
    summary: "show fence devices, and which node monitors each",
    options: [FORMAT],
    run: (words, options) => showDevices(session, words, options),
  });
}

function create(session: Session, words: readonly string[], options: Options): Promise<void> {
  const [id, agent, ...rest] = words;
  if (id === undefined || agent === undefined || agent.includes("=")) {
    throw badUsage("stonith create ID AGENT [NAME=VALUE...]");
  }
  const name = agent.startsWith(PREFIX) ? agent : `${PREFIX}${agent}`;
  if (name.slice(PREFIX.length).includes(":")) {
    throw refused(
      `agent '${agent}' is not a fence agent; 'lbctl stonith list' shows the ones on this host`,
    );
  }
  const isDisabled = isGiven(options, "disabled");
  return change(session, [parseCreate([id, name, ...rest], { isDisabled })], options);
}

export function showDevices(
  session: Session,
  ids: readonly string[],
  options: Options,
): Promise<void> {
  return session.withAgent(async (agent) => {
    const status = await agent.getStatus();
    const devices = status.resources.filter((one) => one.agent.startsWith(PREFIX));
    show(session, options, {
      facts: pickDevices(devices, ids, status),
      render: (shown) =>
        shown.length === 0 ? NONE : renderResourceList(inLines(status), shown, "  ").join("\n"),
    });
  });
}

function showConfig(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const devices = cib.resources.flatMap(withContents).filter(isDevice);
    await showParameters(session, options, {
      facts: pickDevices(devices, ids, cib),
      render: (shown) => (shown.length === 0 ? NONE : renderResourcesConfig(shown).join("\n")),
    });
  });
}

/** The named devices, or all of them without ids. Throws for an id that is not a device. */
function pickDevices<Device extends { readonly id: string }>(
  devices: readonly Device[],
  ids: readonly string[],
  known: Cib | ClusterStatus,
): readonly Device[] {
  const unknown = ids.filter((id) => !devices.some((one) => one.id === id));
  refuseAll(unknown.map((id) => unknownResource(id, known)));
  return devices.filter(({ id }) => ids.length === 0 || ids.includes(id));
}

/** Refuses resources other than fence devices: a typo in an id must not delete the service. */
function refuseOthers(cib: Cib, ids: readonly string[]): void {
  const others = cib.resources
    .flatMap(withContents)
    .filter((each) => ids.includes(each.id) && !isDevice(each));
  refuseAll(
    others.map(({ id }) => `'${id}' is not a fence device; use 'lbctl resource delete ${id}'`),
  );
}

function isDevice(resource: Resource): boolean {
  return resource.kind === "primitive" && resource.agent.standard === "stonith";
}
