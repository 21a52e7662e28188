/**
 * Content that a deployment leaves alone is always reported. It fails the command only if the
 * command is about it, so that an old leftover cannot make a script roll a good change back.
 */
import { isWithin } from "../../base/index.ts";

/** A change of this host that cannot be copied. It is no conflict. */
export interface UncopiedChange {
  /** The path that the report names, and the changed files in or at it. */
  readonly path: string;
  readonly files: readonly string[];
  /** True: it would empty a document root, which is also how a site is retired on one host. */
  readonly emptiesRoot?: boolean;
}

/** What else the command does. */
export interface Purpose {
  /** It has nothing else to deploy. */
  readonly isAlone: boolean;
  /** It was asked to make all content the same. */
  readonly overwritesContent: boolean;
  /** The outermost places of the content in which it deploys something. */
  readonly published: readonly string[];
  /** True for a path that has changed on this host since the last deployment. */
  readonly isRecent: (path: string) => boolean;
}

/** The paths that the command is about. */
export function chooseUnmet(changes: readonly UncopiedChange[], purpose: Purpose): string[] {
  const { isAlone, overwritesContent, published, isRecent } = purpose;
  const isSubject = ({ path, files, emptiesRoot }: UncopiedChange): boolean => {
    if (emptiesRoot) return isAlone && files.some(isRecent);
    if (isAlone || overwritesContent) return true;
    return published.some((top) => isWithin(path, top)) && files.some(isRecent);
  };
  return changes.filter(isSubject).map(({ path }) => path);
}
