/** Writes `cluster.yaml` and the key of a backup. */
import type { ClusterConfig } from "../../agent/core/model/index.ts";
import { type ClusterTexts, parseAuthkeys } from "../../agent/wire/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { keepFile } from "../../site/files/kept-files.ts";
import { writeTexts } from "../commands/cluster/found-cluster.ts";
import { CtlError, orError } from "../ctl-error.ts";
import { clusterFilePaths, parseConfigText } from "../host/cluster-texts.ts";
import type { Session } from "../session.ts";

/** A host that still has this cluster keeps its key: the backup's may have leaked since. */
export async function restoreTexts(
  { paths, terminal }: Session,
  { texts, config }: { readonly texts: ClusterTexts; readonly config: ClusterConfig },
  keptFolder: string,
): Promise<void> {
  const files = clusterFilePaths(paths.etc);
  const [present, presentKey] = [readText(files.config), readText(files.authkey)];
  const former = await orError(parseConfigText(present));
  const isOther = !(former instanceof CtlError) && former.clusterName !== config.clusterName;
  const ownKey = isOther ? null : parseAuthkeys(presentKey);
  const next = { ...texts, ...(ownKey && { authkey: presentKey }) };
  if (present !== next.config) keepFile(keptFolder, files.config);
  if (presentKey !== next.authkey) keepFile(keptFolder, files.authkey);
  writeTexts(paths.etc, next);
  if (ownKey === null || ownKey.authkeyHex === parseAuthkeys(texts.authkey)?.authkeyHex) return;
  terminal.out("This host keeps its key, although the backup has another one.");
  terminal.out(
    '  If the other host has lost it, that one must join: run "lbctl cluster token" here, and ' +
      'give its output to "lbctl cluster join - --force" there',
  );
}
