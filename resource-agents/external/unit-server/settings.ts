/** The parameters that make a systemd unit a server. */
import { isIP } from "node:net";
import { isAbsolute } from "node:path";
import type { ServedListener } from "../../../base/index.ts";
import { withoutBrackets } from "../../../linux/host-checks/index.ts";
import { portOf } from "../../../linux/web-checks/index.ts";
import { describeParameter, type ResourceAgentParameter } from "../../contract.ts";
import {
  DEPLOY_PARAMETERS,
  type ParameterSource,
  type Reading,
  readFlag,
  readWords,
} from "../../server-process/read-parameters.ts";

export const SERVER_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("ports", "TCP ports of its clients", {
    longDescription:
      "Ports separated by blanks. With this parameter the unit is a server: a start waits until " +
      "it listens, and its files are compared and can be deployed.",
  }),
  describeParameter("config", "Its configuration", {
    longDescription:
      "Files and folders that the server needs, separated by blanks. A deployment takes the " +
      "whole folder in /etc of each.",
  }),
  describeParameter("pages", "Pages to compare", {
    longDescription:
      "URLs separated by blanks, such as https://shop.example/. They are requested from this " +
      "host's server, whatever their names resolve to. A port without a page counts as plain TCP.",
  }),
  describeParameter("check_command", "Checks its files", {
    longDescription:
      "A program and its arguments, run as the unit's user and without a shell. Any exit status " +
      "but 0 stops a deployment or a reload, and makes a standby not ready.",
  }),
  describeParameter("probe_command", "Queries it as a client", {
    longDescription:
      "A program and its arguments, such as dig, that a deployment runs on each host once the " +
      "server has the new files. It runs as the unit's user and without a shell. It has to exit " +
      "with 0, and to print something if it did so before the change.",
  }),
  describeParameter("deploy_restart", "A deployment restarts it", {
    type: "boolean",
    longDescription:
      "True: a changed configuration restarts the server, the standby first. Only a start shows " +
      "that the files are good and in force. False: it is reloaded, if its unit has a reload. " +
      "Not set: it is reloaded only if its own program does the reload, and so can refuse it.",
  }),
  ...DEPLOY_PARAMETERS,
];

/** A page of the server. `site` is "" for a request without a name. */
export interface UnitPage extends Pick<ServedListener, "port" | "speaks"> {
  readonly site: string;
  readonly path: string;
}

export interface UnitSettings {
  readonly ports: readonly number[];
  readonly config: readonly string[];
  readonly pages: readonly UnitPage[];
  readonly checkCommand: readonly string[];
  readonly probeCommand: readonly string[];
  readonly included: readonly string[];
  /** Null: `deploy_restart` is not set. */
  readonly restarts: boolean | null;
  /** One line for each word that was left out. A forced typo must not stop a running server. */
  readonly problems: readonly string[];
}

export function readSettings(context: ParameterSource): UnitSettings {
  const reading: Reading = { context, problems: [] };
  const read = <Value>(name: string, expected: string, parse: (word: string) => Value | null) =>
    readWords(reading, name)
      .flatMap((word) => word.split(/,(?=https?:\/\/)/))
      .flatMap((word) => {
        const value = parse(word);
        if (value === null) reading.problems.push(`${name} "${word}": expected ${expected}`);
        return value === null ? [] : [value];
      });
  const ports = read("ports", "numbers from 1 to 65535, separated by blanks", parsePort);
  const config = read("config", "a full path", (word) => (isAbsolute(word) ? word : null));
  const pages = read("pages", "an http:// or https:// URL at one of the ports", (word) => {
    const page = parsePage(word);
    return page !== null && ports.includes(page.port) ? page : null;
  });
  const checkCommand = readCommand(reading, "check_command");
  const probeCommand = readCommand(reading, "probe_command");
  const included = readWords(reading, "deploy_include");
  const isChosen = Boolean(context.parameters["deploy_restart"]);
  const restarts = isChosen ? readFlag(reading, "deploy_restart") : null;
  const { problems } = reading;
  return { ports, config, pages, checkCommand, probeCommand, included, restarts, problems };
}

function readCommand(reading: Reading, name: string): readonly string[] {
  const command = reading.context.parameters[name] ?? "";
  if (/["']/.test(command.replace(/"[^"]*"|'[^']*'/g, ""))) {
    reading.problems.push(`${name} "${command}": expected each quote to be closed`);
  }
  return readWords(reading, name);
}

function parsePort(word: string): number | null {
  return /^[1-9]\d{0,4}$/.test(word) && Number(word) <= 65_535 ? Number(word) : null;
}

function parsePage(word: string): UnitPage | null {
  const url = /^https?:\/\//.test(word) && URL.canParse(word) ? new URL(word) : null;
  if (url === null || url.username !== "") return null;
  return {
    port: portOf(url),
    speaks: url.protocol === "https:" ? "https" : "http",
    site: isIP(withoutBrackets(url.hostname)) === 0 ? url.hostname : "",
    path: url.pathname + url.search,
  };
}
