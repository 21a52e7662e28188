import { writeFileSync } from "node:fs";
import type { Session } from "../session.ts";
import { CIBADMIN } from "./cibadmin.ts";
import { QUORUMTOOL } from "./corosync-quorumtool.ts";
import { CRM_MON } from "./crm-mon/crm-mon.ts";
import { runTool, STATUS } from "./tool.ts";

/** The emulated release of `pcs`; programs choose their syntax by it. */
const PCS_RELEASE = "0.11.5";

/**
 * Runs a `pcs` command line as the same `lbctl` command line, except for a few commands that
 * programs use and that other tools answer here. Returns the exit status.
 */
export async function answerPcs(args: readonly string[], session: Session): Promise<number> {
  const [family = "", command = "", ...rest] = args;
  const name = `${family} ${command}`;
  if (family === "--version") return printLines([PCS_RELEASE], session);
  if (name === "cluster pcsd-status" || name === "status pcsd") return printReach(session);
  if (name === "status xml") return runTool(CRM_MON, ["--output-as=xml", ...rest], session);
  if (name === "status corosync") return runTool(QUORUMTOOL, ["-l", ...rest], session);
  if (name === "cluster cib") return printCib(rest, session);
  if (name === "cluster cib-push" && rest.some((word) => word.startsWith("scope="))) {
    return pushSection(rest, session);
  }
  const { runProgram } = await import("../program.ts");
  return runProgram(args, session);
}

function printLines(lines: readonly string[], { terminal }: Session): number {
  for (const line of lines) terminal.out(line);
  return STATUS.ok;
}

/** `cluster pcsd-status`: which nodes can be managed from here. */
async function printReach(session: Session): Promise<number> {
  const { nodes } = await session.withAgent((agent) => agent.getStatus());
  const lines = nodes.map(({ name, isOnline }) => `  ${name}: ${isOnline ? "Online" : "Offline"}`);
  return printLines(lines, session);
}

/** `cluster cib-push FILE scope=SECTION`. */
function pushSection(words: readonly string[], session: Session): Promise<number> {
  const { scopes, others } = takeScopes(words);
  const [file = "", ...more] = others.filter((word) => word !== "--config");
  return runTool(CIBADMIN, ["--replace", ...scopes, `--xml-file=${file}`, ...more], session);
}

/** The options of `cibadmin` for the words `scope=SECTION`, and the other words. */
function takeScopes(words: readonly string[]) {
  const isScope = (word: string): boolean => word.startsWith("scope=");
  return {
    scopes: words.filter(isScope).map((word) => `--${word}`),
    others: words.filter((word) => !isScope(word)),
  };
}

/** `cluster cib [FILE] [scope=SECTION | --config]`. */
function printCib(words: readonly string[], session: Session): Promise<number> {
  const { scopes, others } = takeScopes(
    words.map((word) => (word === "--config" ? "scope=configuration" : word)),
  );
  const file = others.find((word) => !word.startsWith("-"));
  const query = ["--query", ...scopes, ...others.filter((word) => word !== file)];
  if (file === undefined) return runTool(CIBADMIN, query, session);
  // The file may hold passwords.
  const data = (text: string): void => writeFileSync(file, `${text}\n`, { mode: 0o600 });
  return runTool(CIBADMIN, query, { ...session, terminal: { ...session.terminal, data } });
}
