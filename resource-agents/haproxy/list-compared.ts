import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { type ComparedItem, NOT_KNOWN, type ResourceAgentContext } from "../contract.ts";
import { readText } from "../host-checks/index.ts";
import { askBinary } from "../server-process/ask-binary.ts";
import { compareHost, comparePairs } from "../server-process/compared-items.ts";
import { parseServerVersion } from "../server-process/server-version.ts";
import { describeHaproxy } from "./server.ts";
import { HAPROXY_UNIT, type HaproxySettings } from "./settings.ts";

/** The name of this node among its peers: the one thing that must differ between the nodes. */
const LOCAL_PEER = /(^\s*localpeer\s+|(?:^|[\s"'=])-L\s*)([^\s"']+)/gm;

/** Lists what should be the same on both nodes for this server. */
export async function listHaproxyCompared(
  context: ResourceAgentContext,
  settings: HaproxySettings,
): Promise<readonly ComparedItem[]> {
  const { config } = describeHaproxy(context, settings);
  const paths = [...config.files, ...config.namedFiles, ...settings.environmentFiles];
  const files = [...new Set(paths)].filter((path) => existsSync(path));
  const answer = (await askBinary(context, settings.binary, "-vv")) ?? "";
  return [
    ...files.map(compareFile),
    ...comparePairs(config.certificates),
    { kind: "version", name: "haproxy", value: parseServerVersion(answer)?.text ?? NOT_KNOWN },
    ...parseFeatures(answer).map(
      (name): ComparedItem => ({ kind: "modules", name, value: "there" }),
    ),
    ...compareHost([HAPROXY_UNIT]),
  ];
}

/**
 * The features that the binary was built with, sorted: the words with a plus sign of `haproxy -vv`.
 */
function parseFeatures(text: string): string[] {
  const line = /^Feature list\s*:(.*)$/m.exec(text)?.[1] ?? "";
  const words = line.split(/\s+/).filter((word) => word.startsWith("+"));
  return words.sort();
}

/** A file that names the local peer is compared without that name. */
function compareFile(name: string): ComparedItem {
  const text = readText(name);
  const blanked = text.replace(LOCAL_PEER, "$1");
  if (blanked === text) return { kind: "file", name };
  const value = createHash("sha256").update(blanked).digest("hex");
  return { kind: "version", name: `${name} without the local peer`, value };
}
