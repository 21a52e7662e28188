/** The file of a backup, with the revisions in it. */
import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { execaSync } from "execa";
import { REVISIONS_FOLDER, type SavedAcl } from "../../../agent/core/deployment/index.ts";
import type { Cib } from "../../../agent/core/model/index.ts";
import { type ClusterTexts, sealRecord } from "../../../agent/wire/index.ts";
import { type BackupGap, isObject, isWithin, parseJson, visibleLine } from "../../../base/index.ts";
import { failed } from "../../ctl-error.ts";
import { replaceFile } from "../../host/cluster-texts.ts";
import { isOfAccess, renderCause, renderRefusal } from "../../render/render-deployment.ts";

export const KIND = "lb-cluster-backup";
export const SECRET_MODE = 0o600;
/** Room for the largest revision in base64, three times. */
export const BYTES_MAX = 256 * 1024 * 1024;

const GAPS: Readonly<Record<Exclude<BackupGap["why"], "acl">, string>> = {
  "too-large": "it is too large",
  "not-included": "it is not in deploy_include",
  excluded: "it is in deploy_exclude or drift-ignore",
  writable: "the server can write there",
  shared: "it is on shared storage",
  "foreign-link": "the target of this link of another user is not read",
  undeployed: "its last change is not deployed",
  unread: "it is too large, or cannot be read safely",
};

/** The sites in a backup. */
interface SavedSites {
  readonly text: string;
  readonly gaps: readonly BackupGap[];
  readonly acls: readonly SavedAcl[];
}

/** Writes the backup of a cluster that this host leaves, into its state folder. */
export function saveBackup(file: string, texts: ClusterTexts, cib: Cib): void {
  replaceFile(file, sealBackup(texts, cib, dirname(file)).text, SECRET_MODE);
}

/** The text of a backup, and the parts of `sites` that it lacks. */
export function sealBackup(
  texts: ClusterTexts,
  cib: Cib,
  lib: string,
  given: {
    readonly host?: object;
    readonly access?: object;
    readonly sites?: object;
    readonly unread?: string[];
  } = {},
) {
  const { host, access, sites = {}, unread = [] } = given;
  const hasRevisions = existsSync(join(lib, REVISIONS_FOLDER));
  const { text, gaps, acls }: SavedSites =
    hasRevisions || Object.keys(sites).length > 0
      ? JSON.parse(runDeployer(["save", lib], JSON.stringify({ sources: sites, unread })))
      : { text: "", gaps: [], acls: [] };
  const more = {
    ...(text !== "" && text !== "[]" && { revisions: text }),
    ...(host && { host }),
    ...(access && { access }),
    ...(gaps.length > 0 && { gaps }),
    ...(acls.length > 0 && { acls }),
  };
  const lacking = gaps.filter(({ why }) => why !== "acl");
  return { text: sealRecord(KIND, { texts, cib, ...more }), gaps: lacking };
}

/** Sets the ACLs of restored files. Returns the gaps that are left. */
export function restoreAcls(lib: string, { gaps, acls }: Omit<SavedSites, "text">) {
  if (acls.length === 0) return gaps;
  const unset: readonly string[] = JSON.parse(runDeployer(["acls", lib], JSON.stringify(acls)));
  return gaps.filter(({ path, why }) => why !== "acl" || unset.some((one) => isWithin(one, path)));
}

/** One warning for each path. A later release may have written a reason that is not known here. */
export function renderGaps(gaps: readonly BackupGap[], when: "saving" | "restoring"): string[] {
  return gaps.map(({ path, why }) => {
    if (why === "acl") {
      return visibleLine(`Warning: the ACLs in ${path} were not restored; set them with setfacl`);
    }
    const reason = GAPS[why] ?? why;
    const isEdit = why === "undeployed";
    const advice =
      when === "restoring"
        ? "restore it separately"
        : isEdit
          ? "deploy first"
          : "save it separately";
    return visibleLine(`Warning: the backup leaves out ${path}; ${advice} (${reason})`);
  });
}

/** `lb-deploy` alone knows the store of revisions. */
export function runDeployer(words: readonly string[], input: string): string {
  const program = join(dirname(realpathSync(process.argv[1] ?? ".")), "lb-deploy.cjs");
  const options = { input, reject: false, stripFinalNewline: false, maxBuffer: BYTES_MAX } as const;
  const ended = execaSync(process.execPath, [program, ...words], options);
  if (!ended.failed) return ended.stdout;
  const stop = parseJson(ended.stderr ?? "");
  if (isObject(stop) && isOfAccess(Object(stop))) throw failed(renderRefusal(Object(stop)));
  const why = isObject(stop)
    ? renderCause(Object(stop), "")
    : ended.stderr?.trim() || ended.shortMessage;
  throw failed(`revisions of the servers: ${why}`);
}
