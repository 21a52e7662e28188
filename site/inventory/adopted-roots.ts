/** The facts of a site that only its stored revisions tell. */
import { join } from "node:path";
import { REVISIONS_FOLDER } from "../../agent/core/deployment/index.ts";
import { openJsonFile } from "../../linux/json-file.ts";
import {
  findAdoptedRoots,
  openFileList,
  openRevisionList,
  unlessDamaged,
} from "../../migrations/index.ts";
import type { SiteSource } from "./site-source.ts";

/** Null for a list that is missing or damaged. Throws for one with a newer format. */
export function readStoredList(stateFolder: string, resource: string) {
  const path = join(stateFolder, REVISIONS_FOLDER, "lists", resource);
  return unlessDamaged(openJsonFile(path, openRevisionList));
}

/** A server that does not run has the users and the open files of its last deployment. */
export function withFormerWriter(source: SiteSource, stateFolder: string, resource: string) {
  if (!source.writer?.isStopped) return source;
  const { users = [], open = [] } = readStoredList(stateFolder, resource)?.site?.writer ?? {};
  const all = [...new Set([...source.writer.users, ...users])].sort();
  return { ...source, writer: { ...source.writer, users: all, open } };
}

/** The value for `contentRoots`. */
export function listAdoptedRoots(stateFolder: string, resource: string): readonly string[] {
  const readFiles = (digest: string) => {
    const path = join(stateFolder, REVISIONS_FOLDER, "objects", digest);
    return unlessDamaged(openJsonFile(path, openFileList)) ?? [];
  };
  const list = readStoredList(stateFolder, resource);
  return list === null ? [] : findAdoptedRoots(list, readFiles);
}
