/** `lbctl stonith create` and the other commands that make, change and show fence devices. */
import type { Command } from "commander";
import {
  type Cib,
  type Resource,
  type ResourceStatus,
  withContents,
} from "../../../agent/core/model/index.ts";
import { refused } from "../../ctl-error.ts";
import { parseCreate, parseIds, parseUpdate } from "../../parse/parse-resource.ts";
import { renderResourcesConfig } from "../../render/configuration/render-resource-config.ts";
import { renderResourceList } from "../../render/render-resources.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { unknownResource } from "../../unknown-name.ts";
import {
  addCommand,
  applyAndReport,
  change,
  FORCE,
  FORMAT,
  isGiven,
  type Options,
  SHOW_SECRETS,
  show,
  showParameters,
  WAIT,
} from "../command-kit.ts";
import { deleteResources } from "../resources/delete-resources.ts";
import { parseDisable } from "../resources/disable-safely.ts";
import { enableResources } from "../resources/manage-resources.ts";

const PREFIX = "stonith:";

/** Adds them to `stonith`. */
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
    run: (words, options) =>
      session.withAgent(async (agent) => {
        const apply = { isForced: isGiven(options, "force") };
        await applyAndReport(session, agent, { changes: [parseUpdate(words)], options, apply });
      }),
  });
  addCommand(stonith, {
    name: "delete ID...",
    summary: "remove fence devices, with their levels",
    options: [["--force", "accepted for pcs compatibility"], WAIT],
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
    throw refused("usage: lbctl stonith create ID AGENT [NAME=VALUE...]");
  }
  const name = agent.startsWith(PREFIX) ? agent : `${PREFIX}${agent}`;
  if (name.slice(PREFIX.length).includes(":")) {
    throw refused(
      `agent '${agent}' is not a fence agent; 'lbctl stonith list' shows the ones on this host`,
    );
  }
  const wish = parseCreate([id, name, ...rest], { isDisabled: isGiven(options, "disabled") });
  return session.withAgent(async (client) => {
    const apply = { isForced: isGiven(options, "force") };
    await applyAndReport(session, client, { changes: [wish], options, apply });
  });
}

/** Shows fence devices, or those that are named. */
export function showDevices(
  session: Session,
  ids: readonly string[],
  options: Options,
): Promise<void> {
  return session.withAgent(async (agent) => {
    const status = await agent.getStatus();
    const devices = status.resources.filter((one) => one.agent.startsWith(PREFIX));
    const unknown = ids.filter((id) => !devices.some((one) => one.id === id));
    if (unknown.length > 0) throw refused(...unknown.map((id) => unknownResource(id, status)));
    const isWanted = ({ id }: ResourceStatus) => ids.length === 0 || ids.includes(id);
    show(session, options, {
      facts: devices.filter(isWanted),
      render: (shown) =>
        shown.length === 0
          ? "NO stonith devices configured"
          : renderResourceList(inLines(status), shown, "  ").join("\n"),
    });
  });
}

function showConfig(session: Session, ids: readonly string[], options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const devices = cib.resources.flatMap(withContents).filter(isDevice);
    const unknown = ids.filter((id) => !devices.some((one) => one.id === id));
    if (unknown.length > 0) throw refused(...unknown.map((id) => unknownResource(id, cib)));
    await showParameters(session, options, {
      facts: devices.filter(({ id }) => ids.length === 0 || ids.includes(id)),
      render: (shown) =>
        shown.length === 0
          ? "NO stonith devices configured"
          : renderResourcesConfig(shown).join("\n"),
    });
  });
}

/** A typo in an id must not delete the service. */
function refuseOthers(cib: Cib, ids: readonly string[]): void {
  const others = cib.resources
    .flatMap(withContents)
    .filter((each) => ids.includes(each.id) && !isDevice(each));
  if (others.length === 0) return;
  throw refused(
    ...others.map(({ id }) => `'${id}' is not a fence device; use 'lbctl resource delete ${id}'`),
  );
}

function isDevice(resource: Resource): boolean {
  return resource.kind === "primitive" && resource.agent.standard === "stonith";
}
