/** Edits of the text of cluster.yaml. They keep the operator's comments and all other settings. */

import { isDeepStrictEqual } from "node:util";
import { type ClusterConfig, GUEST_MS, PROFILE_TOKEN_MS } from "../../../agent/core/model/index.ts";
import { encodeClusterFile, quorumTimeoutDefaultMs } from "../../../agent/wire/index.ts";
import { refused } from "../../ctl-error.ts";
import { parseConfigText } from "../../host/cluster-texts.ts";
import type { SetupOptions } from "../../parse/parse-setup.ts";

const LAYOUT = { flowCollectionPadding: false, lineWidth: 0 };
const SECTIONS = { witness: ["quorum", "device"], watchdog: ["watchdog"] } as const;

/** The text with this witness or watchdog; `undefined` removes the section with its comments. */
export async function editSection<Name extends keyof typeof SECTIONS>(
  text: string,
  name: Name,
  value: ClusterConfig[Name],
): Promise<string> {
  const config = await parseConfigText(text);
  if (isDeepStrictEqual(config[name], value)) return text;
  const generated = encodeClusterFile({ ...config, [name]: value });
  // A file that nobody has edited is generated again, with the comments of the new section.
  if (text === encodeClusterFile(config)) return generated;
  const [file, path] = [await openDocument(text), SECTIONS[name]];
  if (value === undefined) file.deleteIn(path);
  else file.setIn(path, (await openDocument(generated)).getIn(path));
  return file.toString(LAYOUT);
}

/** The text with these settings. No line is left that overrules another. */
export async function editTiming(text: string, wanted: Partial<SetupOptions>): Promise<string> {
  const { transport, profile, token, quorumTimeout, waitsForAll } = wanted;
  if (transport !== undefined) throw refused("transport: cannot change while the cluster runs");
  if (profile !== undefined && token !== undefined) throw refused("use --profile or --token");
  if (Object.keys(wanted).length === 0) return text;
  const { quorum, tokenTimeoutMs, profile: former } = await parseConfigText(text);
  const file = await openDocument(text);
  const set = (path: readonly string[], value: string | undefined): void => {
    if (value !== undefined) file.setIn(path, /^\d+$/.test(value) ? Number(value) : value);
    else if (file.hasIn(path)) file.deleteIn(path);
  };
  if ((profile ?? token) !== undefined) {
    // `guest` is written as its numbers, as in a generated file.
    set(["profile"], profile === "guest" ? undefined : profile);
    set(["token_timeout_ms"], profile === "guest" ? String(PROFILE_TOKEN_MS.guest) : token);
  }
  if (waitsForAll !== undefined) set(["quorum", "wait_for_all"], waitsForAll ? "1" : "0");
  // A wait that only repeats the default has to follow the token timeout.
  const defaults = [undefined, "guest"].map((name) => quorumTimeoutDefaultMs(tokenTimeoutMs, name));
  const isDefault = quorum.aloneAfterMs === null || defaults.includes(quorum.aloneAfterMs);
  const waitsForever = waitsForAll ?? quorum.waitsForAll;
  if (quorumTimeout !== undefined || isDefault || waitsForever) {
    const isGuestWait = token === undefined && (profile ?? former) === "guest" && !waitsForever;
    const usual = isGuestWait ? String(GUEST_MS.aloneAfter) : undefined;
    set(["quorum", "quorum_timeout_ms"], quorumTimeout ?? usual);
  }
  return file.toString(LAYOUT);
}

async function openDocument(text: string) {
  const { parseDocument } = await import("../../host/yaml-reader.ts");
  return parseDocument(text);
}
