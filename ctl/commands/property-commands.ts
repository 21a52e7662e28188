/** `lbctl property …`: settings of the whole cluster. */
import type { Command } from "commander";
import { PROPERTIES } from "../../agent/core/configuration/index.ts";
import type { Change, NameValues } from "../../agent/core/model/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { badUsage, refuseAll, refused } from "../ctl-error.ts";
import { parseValues, someWords } from "../parse/parse-values.ts";
import { renderProperties } from "../render/configuration/render-config.ts";
import type { Session } from "../session.ts";
import { unknownProperty } from "../unknown-name.ts";
import { askKeepers, warnOfNoDevice } from "./ask-keepers.ts";
import {
  addCommand,
  addFamily,
  applyAndReport,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  type Options,
  show,
  WAIT,
} from "./command-kit.ts";

export function addPropertyCommands(program: Command, session: Session): void {
  const all = ["--all", "also show unset properties, with their defaults"] as const;
  const shown = ["--defaults", "show the defaults"] as const;
  const options = [all, shown, FORMAT];
  const run = (words: readonly string[], given: Options) => showProperties(session, words, given);
  const property = addFamily(program, {
    name: "property",
    summary: "show and change cluster-wide settings",
    options,
    run,
  });
  addCommand(property, {
    name: "config [NAME...]",
    summary: "show properties",
    options,
    aliases: ["list", "show"],
    run,
  });
  addCommand(property, {
    name: "defaults [NAME...]",
    summary: "show the defaults",
    options: [FORMAT],
    run: (words, given) => showProperties(session, words, { ...given, defaults: true }),
  });
  addCommand(property, {
    name: "describe [NAME...]",
    summary: "describe the known properties, with their values and defaults",
    options: [FORMAT],
    run: (words, given) => describeProperties(session, words, given),
  });
  addCommand(property, {
    name: "set NAME=[VALUE]...",
    summary: "set properties; an empty value removes one",
    options: [IGNORED_FORCE, WAIT],
    run: (words, given) => {
      const values = parseValues(someWords(words, "property set NAME=[VALUE]..."));
      return session.withAgent((agent) => setProperties(session, agent, values, given));
    },
  });
  addCommand(property, {
    name: "unset NAME...",
    summary: "remove properties",
    options: [["--force", "ignore properties that are not set"], WAIT],
    run: (words, given) => unsetProperties(session, words, given),
  });
}

function describeProperties(session: Session, names: readonly string[], options: Options): void {
  expectProperties(
    names,
    PROPERTIES.map(({ name }) => name),
  );
  const chosen = PROPERTIES.filter(({ name }) => names.length === 0 || names.includes(name));
  show(session, options, {
    facts: chosen,
    render: (facts) =>
      facts
        .flatMap(({ name, default: value, description }) => [
          name,
          `  Description: ${description}`,
          `  Default: ${value}`,
        ])
        .join("\n"),
  });
}

function unsetProperties(
  session: Session,
  names: readonly string[],
  options: Options,
): Promise<void> {
  if (names.length === 0) throw badUsage("property unset NAME...");
  return session.withAgent(async (agent) => {
    const { properties } = await agent.getCib();
    const missing = names.filter((name) => !Object.hasOwn(properties, name));
    if (missing.length > 0 && !isGiven(options, "force")) {
      throw refused(...missing.map((name) => `cannot remove property '${name}', it is not set`));
    }
    const values = Object.fromEntries(names.map((name) => [name, ""]));
    await setProperties(session, agent, values, options);
  });
}

async function setProperties(
  session: Session,
  agent: AgentClient,
  values: NameValues,
  options: Options,
): Promise<void> {
  const changes: readonly Change[] = [{ kind: "setProperties", values }];
  await applyAndReport(session, agent, { changes, options });
  if (values["stonith-enabled"] !== undefined) warnOfNoDevice(session, await askKeepers(agent));
}

function showProperties(
  session: Session,
  names: readonly string[],
  options: Options,
): Promise<void> {
  return session.withAgent(async (agent) => {
    const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
    const defaults = Object.fromEntries(PROPERTIES.map((each) => [each.name, each.default]));
    const all: NameValues = isGiven(options, "all")
      ? { ...defaults, ...cib.properties }
      : isGiven(options, "defaults")
        ? defaults
        : cib.properties;
    const facts = { ...defaults, ...all };
    expectProperties(names, Object.keys(facts));
    const chosen = Object.fromEntries(names.map((name) => [name, facts[name] ?? ""]));
    show(session, options, {
      facts: names.length === 0 ? all : chosen,
      render: (values) => {
        if (names.length === 0) return renderProperties(values, status).join("\n");
        const lines = names.map((name) => ` ${name}: ${values[name] ?? ""}`);
        return ["Cluster Properties:", ...lines].join("\n");
      },
    });
  });
}

function expectProperties(names: readonly string[], known: readonly string[]): void {
  const unknown = names.filter((name) => !known.includes(name));
  refuseAll(unknown.map((name) => unknownProperty(name, known)));
}
