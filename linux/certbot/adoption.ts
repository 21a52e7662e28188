/** Which renewals a pair can take over, and which files both hosts need for them. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { listFolder, readText, statOf } from "../host-checks/index.ts";
import { CERTBOT_FOLDER, type Lineage, renewalFileOf } from "./lineages.ts";
import { isSwitchedOff } from "./pause.ts";
import { isExecutable, listScripts, stopsServer, withoutComments, withScripts } from "./scripts.ts";
import type { Starter } from "./starters.ts";

/** A post hook runs once, after the deploy hooks of all renewals. Its name sorts it last. */
export const HOOK_FILE = join(CERTBOT_FOLDER, "renewal-hooks/post/zz-lb-cluster");
/** The hook does nothing once the package is removed or the agent is stopped. */
export const HOOK_TEXT = `#!/bin/sh
# Written by "lbctl init". While this file exists, only the host with the address renews the
# server's certificates, and both hosts get them.
PATH=$PATH:/usr/local/bin:/usr/sbin:/usr/bin
command -v lbctl >/dev/null && [ -e /run/lb-cluster/agent.pid ] || exit 0
exec lbctl certificate deploy --renewed
`;
/** The folder of an account is named after the authority's URL, which has at most so many parts. */
const ACCOUNT_DEPTH_MAX = 8;

/** The managed servers by the names of their programs, and what starts certbot. */
export interface AdoptionHost {
  readonly servers: readonly string[];
  readonly starters: readonly Starter[];
}

/** True on a host whose certbot is adopted. */
export function isAdopting(): boolean {
  return existsSync(HOOK_FILE) && isExecutable(HOOK_FILE);
}

/** The reason why a renewal is left as it is; "": it can be adopted. */
export function explainNotAdopted(lineage: Lineage, host: AdoptionHost): string {
  const { name, home, settings } = lineage;
  const text = readText(renewalFileOf(name, home));
  if (text === "") return "it has no renewal settings";
  if (isSwitchedOff(text)) return "its automatic renewal is switched off";
  if (settings.get("authenticator") === "manual" && !settings.has("manual_auth_hook"))
    return "it is renewed by hand";
  return explainStop(lineage, host);
}

/** Says which hook or job stops a managed server; "": none does. */
export function explainStop(lineage: Lineage, { servers, starters }: AdoptionHost): string {
  const stopping = [
    ...listHooks(lineage).map(([name, line]) => ({ name: `its ${name}`, text: withScripts(line) })),
    ...listHookFiles(lineage).map((name) => ({
      name,
      text: withScripts(withoutComments(readText(name))),
    })),
    ...starters,
  ].find(({ text }) => stopsServer(text, servers));
  return stopping === undefined ? "" : `${stopping.name} stops the server`;
}

/** All that a renewal reads besides the certificate: settings, account, hooks and credentials. */
export function listSettingFiles(lineage: Lineage): readonly string[] {
  const { name, home, settings, webroots } = lineage;
  const files = [
    renewalFileOf(name, home),
    join(home, "cli.ini"),
    ...listAccountFiles(lineage),
    ...listHookScripts(lineage),
    ...[...settings].flatMap(([key, path]) => (key.endsWith("credentials") ? path : [])),
  ].filter((path) => path.startsWith("/") && statOf(path)?.isFile());
  // A webroot with content is part of the site, and so is left to deployments.
  const folders = webroots.filter(
    (path) => existsSync(path) && listFolder(path).every((one) => one === ".well-known"),
  );
  return [...files, ...folders].map((path) => resolve(path));
}

/** The operator's hooks, and the scripts that they name in full. Other files are not followed. */
export function listHookScripts(lineage: Lineage): readonly string[] {
  const hookFiles = listHookFiles(lineage);
  const commands = [
    ...listHooks(lineage).map(([, line]) => line),
    ...hookFiles.map((path) => withoutComments(readText(path))),
  ];
  return [...hookFiles, ...commands.flatMap(listScripts)];
}

/** The files of the lineage's account, or of all accounts if it names none. */
export function listAccountFiles({ home, settings }: Lineage): readonly string[] {
  const below = (path: string, depth: number): readonly string[] => {
    if (statOf(path)?.isFile()) return [path];
    const names = depth < ACCOUNT_DEPTH_MAX ? listFolder(path) : [];
    return names.flatMap((name) => below(join(path, name), depth + 1));
  };
  const id = settings.get("account");
  return below(join(home, "accounts"), 0).filter((path) => !id || path.includes(`/${id}/`));
}

/** The names and command lines of the hooks in a lineage's settings. */
export function listHooks({ settings }: Lineage) {
  return [...settings].filter(([name]) => name.endsWith("_hook"));
}

function listHookFiles({ home }: Lineage): readonly string[] {
  return ["pre", "deploy", "post"]
    .map((when) => join(home, "renewal-hooks", when))
    .flatMap((folder) => listFolder(folder).map((name) => join(folder, name)))
    .filter((path) => !path.endsWith("~") && isExecutable(path));
}
