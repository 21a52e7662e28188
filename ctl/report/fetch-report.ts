/** Gets the archive that a node has made of its own part of a report. */
import { appendFileSync } from "node:fs";
import { reportPartName } from "../../agent/core/model/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, orError } from "../ctl-error.ts";
import type { Period } from "./copy-logs.ts";

/** More parts than the largest archive that a node can produce. */
const PARTS_MAX = 4000;

/** Fetches a node's own archive, part by part. Returns "" on success, otherwise the reason. */
export async function fetchReport(
  agent: AgentClient,
  node: string,
  { path, sinceMs, untilMs }: Period & { readonly path: string },
): Promise<string> {
  for (let number = 0; number < PARTS_MAX; number++) {
    const name = reportPartName({ number, sinceMs, untilMs });
    const files = await orError(agent.readFiles(node, [name]));
    if (files instanceof CtlError) return files.message;
    const [part] = files;
    if (part === undefined || part.problem !== "") return part?.problem ?? "no answer";
    if (part.text === "") return number === 0 ? "an empty answer" : "";
    appendFileSync(path, Buffer.from(part.text, "base64"));
  }
  return `more than ${PARTS_MAX} parts`;
}
