import { renderCount } from "../render/status/status-sections.ts";
import type { Session } from "../session.ts";
import { COMMON_OPTIONS, type Given, requiredText, runAsWords, STATUS, type Tool } from "./tool.ts";

/** `crm_failcount`: how often a resource has failed on a node. */
export const CRM_FAILCOUNT: Tool = {
  name: "crm_failcount",
  summary: "shows or forgets how often a resource has failed on a node",
  helpFlags: "--help",
  options: [
    { flags: "-G, --query", means: "show it (the default)" },
    {
      flags: "-D, --delete",
      means: "forget the failures on the node, as 'lbctl resource cleanup' does",
    },
    { flags: "-r, --resource <id>", means: "the resource" },
    { flags: "-N, --node <name>", means: "the node; by default this one" },
    { flags: "-n, --operation <name>", means: "accepted: failures are counted together" },
    { flags: "-I, --interval <time>", means: "accepted" },
    { flags: "-q, --quiet", means: "only the number" },
    ...COMMON_OPTIONS,
  ],
  run: answerFailcount,
};

async function answerFailcount(session: Session, given: Given): Promise<number> {
  const id = requiredText(given, "resource");
  const { terminal, withAgent } = session;
  const node = given.text("node") ?? (await withAgent((agent) => agent.getStatus())).localNode;
  if (given.has("delete")) return runAsWords(["resource", "cleanup", id, `node=${node}`], session);
  const count = (await readFailcount(session, id, node)) ?? "0";
  terminal.out(given.has("quiet") ? count : `scope=status  name=fail-count-${id} value=${count}`);
  return STATUS.ok;
}

/** The resource that a `fail-count-…` attribute belongs to; null for any other attribute. */
export function failcountOf(attribute: string): string | null {
  return /^fail-count-([^#]+)(#.*)?$/.exec(attribute)?.[1] ?? null;
}

/** The failcount of the resource on the node, as Pacemaker writes it; null: it never failed. */
export async function readFailcount(
  { withAgent }: Session,
  id: string,
  on: string,
): Promise<string | null> {
  const { failcounts } = await withAgent((agent) => agent.getStatus());
  const found = failcounts.find(({ resource, node }) => resource === id && node === on);
  return found === undefined ? null : renderCount(found.count);
}
