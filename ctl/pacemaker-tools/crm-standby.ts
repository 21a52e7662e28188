import { parseBoolean } from "../../base/index.ts";
import type { Session } from "../session.ts";
import { badUsage, COMMON_OPTIONS, type Given, notFound, runAsWords, type Tool } from "./tool.ts";

/** `crm_standby`: takes nodes out of service. */
export const CRM_STANDBY: Tool = {
  name: "crm_standby",
  summary: "shows and sets whether a node is in standby",
  helpFlags: "--help",
  options: [
    { flags: "-G, --query", means: "show whether it is (the default)" },
    { flags: "-v, --update <value>", means: "on or off" },
    { flags: "-D, --delete", means: "the same as off" },
    { flags: "-N, --node <name>", means: "the node; by default this one" },
    { flags: "-l, --lifetime <time>", means: "accepted: it lasts until it is changed" },
    { flags: "-i, --id <id>", means: "accepted" },
    { flags: "-q, --quiet", means: "only the value" },
    ...COMMON_OPTIONS,
  ],
  run: standby,
};

async function standby(session: Session, given: Given): Promise<number | undefined> {
  const { localNode, nodes } = await session.withAgent((agent) => agent.getStatus());
  const name = given.text("node") ?? localNode;
  const node = nodes.find((each) => each.name === name);
  if (node === undefined) throw notFound(`${name}: is not a node of this cluster`);
  const value = given.has("delete") ? "off" : given.text("update");
  if (value === undefined) {
    const found = node.isStandby ? "on" : "off";
    session.terminal.out(given.has("quiet") ? found : `scope=nodes  name=standby value=${found}`);
    return;
  }
  const isOn = parseBoolean(value);
  if (isOn === null) throw badUsage(`--update ${value}: must be on or off`);
  return runAsWords(["node", isOn ? "standby" : "unstandby", name], session);
}
