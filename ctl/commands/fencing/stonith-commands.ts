/** `lbctl stonith …`: fencing by hand, its history, and the order in which devices are tried. */
import type { Command } from "commander";
import { failed } from "../../ctl-error.ts";
import { parseLevelAdd, parseLevelClear, parseLevelRemove } from "../../parse/parse-tag.ts";
import { oneWord, optionalWord } from "../../parse/parse-values.ts";
import { renderFencingLevels } from "../../render/configuration/render-config.ts";
import { renderFencing } from "../../render/status/render-fencing.ts";
import type { Session } from "../../session.ts";
import { expectNodes } from "../../unknown-name.ts";
import { addWatchdogCommands } from "../cluster/watchdog-commands.ts";
import {
  addCommand,
  addFamily,
  change,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  type Options,
  printNotes,
  show,
  WAIT,
} from "../command-kit.ts";
import { addFenceAgentCommands } from "../resources/agent-commands.ts";
import { addCleanupCommands } from "../resources/failure-commands.ts";
import { addFenceDeviceCommands, showDevices } from "./fence-device-commands.ts";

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

/** Adds these commands to `stonith`. */
function addFencingCommands(stonith: Command, session: Session): void {
  addCommand(stonith, {
    name: "fence NODE",
    summary: "switch a node off now, and start its resources on the other one",
    options: [["--off", "leave it switched off"]],
    run: (words, options) => fence(session, words, options),
  });
  addCommand(stonith, {
    name: "confirm NODE",
    summary: "confirm that a lost node is off, if no device can fence it",
    options: [["--force", "do not ask"]],
    run: (words, options) => confirm(session, words, options),
  });
  const run = (words: readonly string[], options: Options) => showHistory(session, words, options);
  const history = addFamily(stonith, {
    name: "history",
    summary: "show successful and failed fencing actions",
    options: [FORMAT],
    run,
  });
  addCommand(history, {
    name: "show [NODE]",
    summary: "show the history, optionally for one node",
    options: [FORMAT],
    run,
  });
  addCommand(history, {
    name: "cleanup",
    summary: "forget the history",
    run: () =>
      session.withAgent(async (agent) => {
        printNotes(session, await agent.fence("", "forget"));
      }),
  });
  addCommand(history, {
    name: "update",
    summary: "accepted for pcs compatibility; both nodes always share the history",
    run: () => {},
  });
}

function fence(session: Session, words: readonly string[], options: Options): Promise<void> {
  const node = oneWord(words, "stonith fence NODE [--off]");
  return session.withAgent(async (agent) => {
    expectNodes((await agent.getStatus()).nodes, node);
    printNotes(session, await agent.fence(node, isGiven(options, "off") ? "off" : "reboot"));
  });
}

function confirm(session: Session, words: readonly string[], options: Options): Promise<void> {
  const node = oneWord(words, "stonith confirm NODE [--force]");
  const { terminal } = session;
  return session.withAgent(async (agent) => {
    expectNodes((await agent.getStatus()).nodes, node);
    const warning =
      `WARNING: if node ${node} is not powered off, or still reaches its address or shared ` +
      "storage, two nodes will use them at once";
    if (!isGiven(options, "force")) {
      terminal.err(warning);
      if (terminal.ask === undefined) {
        throw failed("not done: there is no terminal to ask on; --force skips the question");
      }
      const isSure = await terminal.ask(`Are you sure that ${node} is off? [y/N] `);
      if (!isSure) throw failed("not done: nothing was changed");
    }
    printNotes(session, await agent.fence(node, "confirm"));
  });
}

function showHistory(session: Session, words: readonly string[], options: Options): Promise<void> {
  const node = optionalWord(words, "stonith history show [NODE]");
  return session.withAgent(async (agent) => {
    const status = await agent.getStatus();
    if (node !== undefined) expectNodes(status.nodes, node);
    const { fencings = [] } = status;
    show(session, options, {
      facts: fencings.filter(({ target }) => node === undefined || target === node),
      render: (records) =>
        records.length === 0 ? "No node was fenced" : records.map(renderFencing).join("\n"),
    });
  });
}
