/**
 * `lbctl as NAME ARGUMENTS...`: emulates the Pacemaker, corosync or pcs command NAME, for the
 * scripts, exporters and checks that call it.
 */
import { visibleLine } from "../../base/index.ts";
import type { Session } from "../session.ts";
import { CIBADMIN } from "./cibadmin.ts";
import {
  ATTRD_UPDATER,
  CRM_ATTRIBUTE,
  CRM_FAILCOUNT,
  CRM_MASTER,
  CRM_STANDBY,
} from "./crm-attribute.ts";
import { CRM_MON } from "./crm-mon/crm-mon.ts";
import { CRM_RESOURCE } from "./crm-resource.ts";
import { CCS, CFGTOOL, CRM_NODE, CRMADMIN, QUORUMTOOL } from "./node-tools.ts";
import { answerPcs, CRM_SIMULATE, CRM_VERIFY, STONITH_ADMIN } from "./pcs.ts";
import { runTool, STATUS, type Tool } from "./tool.ts";

/** All tools, the most used first, except `pcs`, whose command lines are those of `lbctl`. */
export const TOOLS: readonly Tool[] = [
  CRM_MON,
  CRM_RESOURCE,
  CRM_ATTRIBUTE,
  CRM_NODE,
  CRM_STANDBY,
  CRM_FAILCOUNT,
  CRM_MASTER,
  ATTRD_UPDATER,
  CRMADMIN,
  CRM_VERIFY,
  CRM_SIMULATE,
  CIBADMIN,
  STONITH_ADMIN,
  QUORUMTOOL,
  CFGTOOL,
  CCS,
];

/** Runs one command line that begins with the name of a tool; returns its exit status. */
export async function answerAs(words: readonly string[], session: Session): Promise<number> {
  const [name = "", ...args] = words;
  if (name === "pcs") return answerPcs(args, session);
  const tool = TOOLS.find((each) => each.name === name);
  if (tool !== undefined) return runTool(tool, args, session);
  const known = ["pcs", ...TOOLS.map((each) => each.name)].join(", ");
  session.terminal.err(visibleLine(`Error: lbctl as ${name}: must be one of ${known}`));
  return STATUS.usage;
}
