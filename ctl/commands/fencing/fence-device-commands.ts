/** `lbctl stonith create` and the other commands that make, change and show fence devices. */

import { type Cib, type ClusterStatus, withContents } from "../../../agent/core/model/index.ts";
import { badUsage, refuseAll, refused } from "../../ctl-error.ts";
import { parseCreate, parseDisable, parseIds, parseUpdate } from "../../parse/parse-resource.ts";
import { isFenceDevice } from "../../render/configuration/render-config.ts";
import { renderResourcesConfig } from "../../render/configuration/render-resource-config.ts";
import { renderResourceList } from "../../render/render-resources.ts";
import { inLines } from "../../shown-facts.ts";
import { unknownResource } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import {
  type CommandSpec,
  FORCE,
  FORMAT,
  IGNORED_FORCE,
  SHOW_SECRETS,
  WAIT,
} from "../command-kit.ts";
import { deleteResources } from "../resources/delete-resources.ts";
import { enableResources } from "../resources/manage-resources.ts";

const PREFIX = "stonith:";
const NONE = "NO stonith devices configured";

/** Commands of `stonith`. */
export const FENCE_DEVICE_COMMANDS: readonly CommandSpec[] = [
  {
    name: "create ID AGENT [NAME=VALUE...] [op ACTION NAME=VALUE...] [meta NAME=VALUE...]",
    summary: "create a fence device",
    options: [
      ["--disabled", "do not use it yet"],
      ["--agent-validation", "accepted for pcs compatibility; the agent always validates"],
      FORCE,
      WAIT,
    ],
    run: create,
  },
  {
    name: "update ID [NAME=VALUE...] [op ...] [meta ...]",
    summary: "change parameters; an empty value removes one",
    options: [FORCE, WAIT],
    run: (call, words) => call.change([parseUpdate(words)]),
  },
  {
    name: "delete ID...",
    summary: "remove fence devices, with their levels",
    options: [IGNORED_FORCE, WAIT],
    aliases: ["remove"],
    run: async (call, words) => {
      refuseOthers(await call.getCib(), words);
      await deleteResources(call, words);
    },
  },
  {
    name: "enable ID...",
    summary: "use fence devices again",
    options: [WAIT],
    run: (call, words) => enableResources(call, parseIds(words, "enable")),
  },
  {
    name: "disable ID...",
    summary: "do not use fence devices",
    options: [WAIT],
    run: (call, words) => call.change(parseDisable(words)),
  },
  {
    name: "config [ID...]",
    summary: "show how fence devices are configured",
    options: [SHOW_SECRETS, FORMAT],
    aliases: ["show"],
    run: showConfig,
  },
  {
    name: "status [ID...]",
    summary: "show fence devices, and which node monitors each",
    options: [FORMAT],
    run: showDevices,
  },
];

function create(call: Call, words: readonly string[]): Promise<void> {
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
  const isDisabled = call.has("disabled");
  return call.change([parseCreate([id, name, ...rest], { isDisabled })]);
}

export async function showDevices(call: Call, ids: readonly string[]): Promise<void> {
  const status = await call.getStatus();
  const devices = status.resources.filter((one) => one.agent.startsWith(PREFIX));
  call.show(pickDevices(devices, ids, status), (shown) =>
    shown.length === 0 ? NONE : renderResourceList(inLines(status), shown, "  ").join("\n"),
  );
}

async function showConfig(call: Call, ids: readonly string[]): Promise<void> {
  const cib = await call.getCib();
  const devices = cib.resources.flatMap(withContents).filter(isFenceDevice);
  await call.showParameters(pickDevices(devices, ids, cib), (shown) =>
    shown.length === 0 ? NONE : renderResourcesConfig(shown).join("\n"),
  );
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
    .filter((each) => ids.includes(each.id) && !isFenceDevice(each));
  refuseAll(
    others.map(({ id }) => `'${id}' is not a fence device; use 'lbctl resource delete ${id}'`),
  );
}
