/** `lbctl stonith …`: fencing by hand, its history, and the order in which devices are tried. */

import { failed } from "../../ctl-error.ts";
import { parseLevelAdd, parseLevelClear, parseLevelRemove } from "../../parse/parse-tag.ts";
import { oneWord, optionalWord } from "../../parse/parse-values.ts";
import { renderFencingLevels } from "../../render/configuration/render-config.ts";
import { renderFencing } from "../../render/status/render-fencing.ts";
import { expectNodes } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import { WATCHDOG_COMMAND } from "../cluster/watchdog-commands.ts";
import { type CommandSpec, FORMAT, IGNORED_FORCE, WAIT } from "../command-kit.ts";
import { FENCE_AGENT_COMMANDS } from "../resources/agent-commands.ts";
import { CLEANUP_COMMANDS } from "../resources/failure-commands.ts";
import { FENCE_DEVICE_COMMANDS, showDevices } from "./fence-device-commands.ts";

export const STONITH_COMMAND: CommandSpec = {
  name: "stonith",
  summary: "manage fence devices, which switch a lost node off",
  options: [FORMAT],
  run: showDevices,
  commands: [
    ...FENCE_DEVICE_COMMANDS,
    {
      name: "fence NODE",
      summary: "switch a node off now, and start its resources on the other one",
      options: [["--off", "leave it switched off"]],
      run: fence,
    },
    {
      name: "confirm NODE",
      summary: "confirm that a lost node is off, if no device can fence it",
      options: [["--force", "do not ask"]],
      run: confirm,
    },
    {
      name: "history",
      summary: "show successful and failed fencing actions",
      options: [FORMAT],
      run: showHistory,
      commands: [
        {
          name: "show [NODE]",
          summary: "show the history, optionally for one node",
          options: [FORMAT],
          run: showHistory,
        },
        {
          name: "cleanup",
          summary: "forget the history",
          run: async (call) =>
            call.printNotes(await call.withAgent((agent) => agent.fence("", "forget"))),
        },
        {
          name: "update",
          summary: "accepted for pcs compatibility; both nodes always share the history",
          run: () => {},
        },
      ],
    },
    ...CLEANUP_COMMANDS,
    ...FENCE_AGENT_COMMANDS,
    WATCHDOG_COMMAND,
    {
      name: "level",
      summary: "set which devices are tried for a node, and in which order",
      options: [FORMAT],
      run: showLevels,
      commands: [
        { name: "config", summary: "show the levels", options: [FORMAT], run: showLevels },
        {
          name: "add LEVEL NODE|regexp%PATTERN|attrib%NAME=VALUE DEVICE...",
          summary: "add a level of devices that are used together; level 1 is tried first",
          options: [IGNORED_FORCE, WAIT],
          run: (call, words) => call.change([parseLevelAdd(words)]),
        },
        {
          name: "remove LEVEL [target TARGET] [stonith DEVICE...]",
          summary: "remove a level",
          aliases: ["delete"],
          options: [IGNORED_FORCE, WAIT],
          run: (call, words) => call.change([parseLevelRemove(words)]),
        },
        {
          name: "clear [target TARGET | stonith DEVICE...]",
          summary: "remove all levels, or those of a target or of devices",
          options: [IGNORED_FORCE, WAIT],
          run: (call, words) => call.change([parseLevelClear(words)]),
        },
      ],
    },
  ],
};

async function showLevels(call: Call): Promise<void> {
  const { fencingLevels = [] } = await call.getCib();
  call.show(fencingLevels, (levels) => renderFencingLevels(levels).join("\n"));
}

function fence(call: Call, words: readonly string[]): Promise<void> {
  const node = oneWord(words, "stonith fence NODE [--off]");
  return call.withAgent(async (agent) => {
    expectNodes((await agent.getStatus()).nodes, node);
    call.printNotes(await agent.fence(node, call.has("off") ? "off" : "reboot"));
  });
}

function confirm(call: Call, words: readonly string[]): Promise<void> {
  const node = oneWord(words, "stonith confirm NODE [--force]");
  const { terminal } = call;
  return call.withAgent(async (agent) => {
    expectNodes((await agent.getStatus()).nodes, node);
    const warning =
      `WARNING: if node ${node} is not powered off, or still reaches its address or shared ` +
      "storage, two nodes will use them at once";
    if (!call.has("force")) {
      terminal.err(warning);
      if (terminal.ask === undefined) {
        throw failed("not done: there is no terminal to ask on; --force skips the question");
      }
      const isSure = await terminal.ask(`Are you sure that ${node} is off? [y/N] `);
      if (!isSure) throw failed("not done: nothing was changed");
    }
    call.printNotes(await agent.fence(node, "confirm"));
  });
}

async function showHistory(call: Call, words: readonly string[]): Promise<void> {
  const node = optionalWord(words, "stonith history show [NODE]");
  const status = await call.getStatus();
  if (node !== undefined) expectNodes(status.nodes, node);
  const { fencings = [] } = status;
  call.show(
    fencings.filter(({ target }) => node === undefined || target === node),
    (records) =>
      records.length === 0 ? "No node was fenced" : records.map(renderFencing).join("\n"),
  );
}
