/** `lbctl stonith …`, and which fence devices are tried for a node, in which order. */
import type { Command } from "commander";
import { parseLevelAdd, parseLevelClear, parseLevelRemove } from "../../parse/parse-tag.ts";
import { renderFencingLevels } from "../../render/configuration/render-config.ts";
import type { Session } from "../../session.ts";
import { addWatchdogCommands } from "../cluster/watchdog-commands.ts";
import {
  addCommand,
  addFamily,
  change,
  FORMAT,
  IGNORED_FORCE,
  type Options,
  show,
  WAIT,
} from "../command-kit.ts";
import { addFenceAgentCommands } from "../resources/agent-commands.ts";
import { addCleanupCommands } from "../resources/failure-commands.ts";
import { addFenceDeviceCommands, showDevices } from "./fence-device-commands.ts";
import { addFencingCommands } from "./fencing-commands.ts";

/** Adds `stonith` and its commands. */
export function addStonithCommands(program: Command, session: Session): void {
  const stonith = addFamily(program, {
    name: "stonith",
    summary: "manage fence devices, which switch a lost node off",
    options: [FORMAT],
    run: (words, options) => showDevices(session, words, options),
  });
  addFenceDeviceCommands(stonith, session);
  addFencingCommands(stonith, session);
  addCleanupCommands(stonith, session);
  addFenceAgentCommands(stonith, session);
  addWatchdogCommands(stonith, session);
  const run = (_words: readonly string[], options: Options) => showLevels(session, options);
  const level = addFamily(stonith, {
    name: "level",
    summary: "set which devices are tried for a node, and in which order",
    options: [FORMAT],
    run,
  });
  addCommand(level, { name: "config", summary: "show the levels", options: [FORMAT], run });
  const options = [IGNORED_FORCE, WAIT];
  addCommand(level, {
    name: "add LEVEL NODE|regexp%PATTERN|attrib%NAME=VALUE DEVICE...",
    summary: "add a level of devices that are used together; level 1 is tried first",
    options,
    run: (words, given) => change(session, [parseLevelAdd(words)], given),
  });
  addCommand(level, {
    name: "remove LEVEL [target TARGET] [stonith DEVICE...]",
    summary: "remove a level",
    aliases: ["delete"],
    options,
    run: (words, given) => change(session, [parseLevelRemove(words)], given),
  });
  addCommand(level, {
    name: "clear [target TARGET | stonith DEVICE...]",
    summary: "remove all levels, or those of a target or of devices",
    options,
    run: (words, given) => change(session, [parseLevelClear(words)], given),
  });
}

function showLevels(session: Session, options: Options): Promise<void> {
  return session.withAgent(async (agent) => {
    const { fencingLevels = [] } = await agent.getCib();
    show(session, options, {
      facts: fencingLevels,
      render: (levels) => renderFencingLevels(levels).join("\n"),
    });
  });
}
