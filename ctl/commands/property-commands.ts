/** `lbctl property …`: settings of the whole cluster. */

import { type NameValues, PROPERTIES, readPropertyText } from "../../agent/core/model/index.ts";
import { findFirstRelease, findUnwrittenValues } from "../../migrations/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { badUsage, refuseAll, refused } from "../ctl-error.ts";
import { parseValues, someWords } from "../parse/parse-values.ts";
import { renderProperties } from "../render/configuration/render-config.ts";
import { unknownProperty } from "../unknown-name.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT, IGNORED_FORCE, WAIT } from "./command-kit.ts";
import { askKeepers, warnOfNoDevice } from "./step-aside.ts";

const OPTIONS = [
  ["--all", "also show unset properties, with their defaults"],
  ["--defaults", "show the defaults"],
  FORMAT,
] as const;

export const PROPERTY_COMMAND: CommandSpec = {
  name: "property",
  summary: "show and change cluster-wide settings",
  options: OPTIONS,
  run: showProperties,
  commands: [
    {
      name: "config [NAME...]",
      summary: "show properties",
      options: OPTIONS,
      aliases: ["list", "show"],
      run: showProperties,
    },
    {
      name: "defaults [NAME...]",
      summary: "show the defaults",
      options: [FORMAT],
      run: (call, words) => showProperties(call.with({ defaults: true }), words),
    },
    {
      name: "describe [NAME...]",
      summary: "describe the known properties, with their values and defaults",
      options: [FORMAT],
      run: describeProperties,
    },
    {
      name: "set NAME=[VALUE]...",
      summary: "set properties; an empty value removes one",
      options: [IGNORED_FORCE, WAIT],
      run: (call, words) => {
        const values = parseValues(someWords(words, "property set NAME=[VALUE]..."));
        return call.withAgent((agent) => setProperties(call, agent, values));
      },
    },
    {
      name: "unset NAME...",
      summary: "remove properties",
      options: [["--force", "ignore properties that are not set"], WAIT],
      run: unsetProperties,
    },
  ],
};

function describeProperties(call: Call, names: readonly string[]): void {
  const known = PROPERTIES.map(({ name }) => name);
  expectProperties(names, known);
  const chosen = PROPERTIES.filter(({ name }) => names.length === 0 || names.includes(name));
  const described = chosen.map(({ isWrittenOut: _, ignoresSets: __, ...row }) => ({
    ...row,
    since: findFirstRelease(row.name),
    inNewClusters: row.default,
  }));
  call.show(described, (facts) =>
    facts
      .flatMap(({ name, default: value, description }) => [
        name,
        `  Description: ${description}`,
        `  Default: ${value}`,
      ])
      .join("\n"),
  );
}

function unsetProperties(call: Call, names: readonly string[]): Promise<void> {
  if (names.length === 0) throw badUsage("property unset NAME...");
  return call.withAgent(async (agent) => {
    const { properties } = await agent.getCib();
    const missing = names.filter((name) => !Object.hasOwn(properties, name));
    if (missing.length > 0 && !call.has("force")) {
      throw refused(...missing.map((name) => `cannot remove property '${name}', it is not set`));
    }
    const values = Object.fromEntries(names.map((name) => [name, ""]));
    await setProperties(call, agent, values);
  });
}

async function setProperties(call: Call, agent: AgentClient, values: NameValues): Promise<void> {
  await call.apply(agent, [{ kind: "setProperties", values }]);
  if (readPropertyText(values, "stonith-enabled") !== null)
    warnOfNoDevice(call, await askKeepers(agent));
}

function showProperties(call: Call, names: readonly string[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
    const defaults = Object.fromEntries(PROPERTIES.map((each) => [each.name, each.default]));
    const inForce = { ...defaults, ...findUnwrittenValues(cib), ...cib.properties };
    const all: NameValues = call.has("all")
      ? inForce
      : call.has("defaults")
        ? defaults
        : cib.properties;
    const facts = { ...inForce, ...all };
    expectProperties(names, Object.keys(facts));
    const chosen = Object.fromEntries(names.map((name) => [name, facts[name] ?? ""]));
    call.show(names.length === 0 ? all : chosen, (values) => {
      if (names.length === 0) return renderProperties(values, status).join("\n");
      const lines = names.map((name) => ` ${name}: ${values[name] ?? ""}`);
      return ["Cluster Properties:", ...lines].join("\n");
    });
  });
}

function expectProperties(names: readonly string[], known: readonly string[]): void {
  const unknown = names.filter((name) => !known.includes(name));
  refuseAll(unknown.map((name) => unknownProperty(name, known)));
}
