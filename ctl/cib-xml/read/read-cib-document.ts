/** Reads a whole CIB document of Pacemaker into the scheduler's input. */

import type { Problem, SchedulerInput } from "../../../agent/core/model/index.ts";
import { parseBoolean } from "../../../base/index.ts";
import { isOldExport, upgradeConfiguration } from "../../../migrations/index.ts";
import type { XmlElement } from "../../../xml/index.ts";
import { parseXml } from "../xml-document.ts";
import { readConfiguration } from "./read-configuration.ts";
import { readPresenceRules, readStatus } from "./read-status.ts";
import {
  beginReading,
  type CibElement,
  type Note,
  readSecondsAsMs,
  readTimeText,
} from "./reading.ts";

/** Facts that the document alone does not give. */
export interface CibReadOptions {
  /** Most elements that the document may have; absent: the usual limit. */
  readonly elementsMax?: number | undefined;
  /**
   * The current time: seconds since 1970, or an ISO 8601 text. Absent: the document's
   * `execution-date`, else `clockMs`, else the latest time that the document mentions.
   */
  readonly now?: number | string;
  /** The wall clock in milliseconds, for a document that names no time. */
  readonly clockMs?: number;
}

/** The scheduler's input with notes on what was not carried over, or the reasons for a refusal. */
export type CibDocument =
  | {
      readonly kind: "cib";
      readonly input: SchedulerInput;
      /** False: the document has no `have-quorum`, and quorum is assumed if all nodes are up. */
      readonly saysQuorum: boolean;
      readonly notes: readonly Note[];
      /** Number of XML comments, which are not carried over. */
      readonly comments: number;
    }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

const TIMES = ["last-rc-change", "last-run", "in_ccm", "crmd", "shutdown-lock"] as const;

/**
 * Reads configuration and status. `now`, `wallNowMs` and all times in the histories are
 * milliseconds since 1970.
 */
export function readCibDocument(text: string, options: CibReadOptions = {}): CibDocument {
  const parsed = parseXml(text, options.elementsMax);
  if (parsed.kind === "refused") return parsed;
  const { comments } = parsed;
  const root = beginReading(asCib(parsed.root));
  if (root.name !== "cib") return refuse(`element ${root.name}`, "the document must be a cib");
  if (root.child("configuration") === null) return refuse("cib", "has no configuration");
  const nowMs = readNow(root, options);
  if (nowMs === null) return refuse(`time "${options.now}"`, "is not in ISO 8601 format");
  const configuration = readConfiguration(root);
  const isOld = isOldExport((name) => root.attribute(name));
  const cib = isOld ? upgradeConfiguration(configuration.cib) : configuration.cib;
  const quorum = root.attribute("have-quorum");
  const hasQuorum = parseBoolean(quorum ?? "") ?? false;
  const rules = readPresenceRules(cib.properties, { root, isQuorate: hasQuorum, nowMs });
  const status = readStatus(root, configuration, rules);
  noteSections(root);
  const leader = root.attribute("dc-uuid");
  const dc = configuration.nodes.find(({ id, node }) => id === leader || node.name === leader);
  return {
    kind: "cib",
    input: {
      cib,
      ...status,
      isQuorate: quorum === null ? areAllUp(status.nodes) : hasQuorum,
      now: nowMs,
      wallNowMs: nowMs,
      ...(dc === undefined ? {} : { dc: dc.node.name }),
    },
    saysQuorum: quorum !== null,
    notes: root.reading.notes,
    comments,
  };
}

/** True when all nodes are online, which means quorum under any rules. */
export function areAllUp(nodes: SchedulerInput["nodes"]): boolean {
  return nodes.length > 0 && nodes.every(({ presence }) => presence === "online");
}

function readNow(root: CibElement, { now, clockMs }: CibReadOptions): number | null {
  if (typeof now === "number") return now * 1000;
  if (now !== undefined) return readTimeText(now);
  const given = readSecondsAsMs(root.attribute("execution-date"));
  if (given !== 0) return given;
  return clockMs ?? latestTimeMs(root.section("status"));
}

function latestTimeMs(element: CibElement): number {
  const own = TIMES.map((name) => readSecondsAsMs(element.attribute(name)));
  return Math.max(0, ...own, ...element.children.map(latestTimeMs));
}

function noteSections(root: CibElement): void {
  for (const child of root.children) {
    const isPart = child.name === "configuration" || child.name === "status";
    if (isPart && root.child(child.name) === child) continue;
    const text = isPart ? "is a duplicate and is ignored" : "is not part of a CIB";
    child.drop(text);
  }
  for (const tickets of root.section("status").all("tickets")) {
    tickets.outOfScope("tickets of multi-site clusters");
  }
}

function refuse(path: string, expected: string): CibDocument {
  return { kind: "refused", problems: [{ code: "not-a-cib", path, found: "", expected }] };
}

/** `pcs cluster cib --config` writes the configuration alone, which names no schema. */
function asCib(root: XmlElement): XmlElement {
  if (root.name !== "configuration") return root;
  const attributes = { "validate-with": "pacemaker-3.9" };
  return { name: "cib", attributes, children: [root], line: root.line, text: "" };
}
