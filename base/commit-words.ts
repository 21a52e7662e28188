/** A commit of Git for people. */
import { visibleLine } from "./text.ts";

/** Digits of a commit's id that are shown. */
export const SHORT_COMMIT_LENGTH = 10;

/** `commit 3f2a9c01de "Add the shop"`, and whether the work tree was different. */
export function tellCommit(id: string, subject: string, hasUncommittedChanges: boolean): string {
  const state = hasUncommittedChanges ? " with uncommitted changes" : "";
  return `commit ${id.slice(0, SHORT_COMMIT_LENGTH)} "${visibleLine(subject)}"${state}`;
}
