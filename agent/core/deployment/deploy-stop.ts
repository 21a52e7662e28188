import type { NodeName } from "../model/index.ts";

/** Reasons why a deployment is refused or taken back. `lbctl` has the words. */
export type StopCode =
  | "notServer"
  | "noRevision"
  | "beforePairing"
  | "nothingToUndo"
  | "badFolder"
  | "badCheck"
  | "tooLarge"
  | "notAllowed"
  | "noOwner"
  | "namesHost"
  | "noDraft"
  | "ownLine"
  | "undefinedName"
  | "doubledName"
  | "noFile"
  | "lacksFile"
  | "lacksModule"
  | "ownedFile"
  | "leftOut"
  | "otherEdit"
  | "laterEdit"
  | "onlyContent"
  | "wouldOpen"
  | "accessUnknown"
  | "notContent"
  | "behind"
  | "busy"
  | "peerAway"
  | "notAlone"
  | "notServing"
  | "badSource"
  | "gitFailed"
  | "cannotStage"
  | "oldPeer"
  | "folderEdit"
  | "changed"
  | "diskFull"
  | "failed"
  | "testFailed"
  | "badCertificate"
  | "loadFailed"
  | "cannotLeave"
  | "noName"
  | "memberDown"
  | "pageBroken"
  | "pageGone"
  | "noProbe"
  | "probeFailed"
  | "peerLost"
  | "interrupted"
  | "cancelled";

/** The `detail` of `badSource`: what is wrong with the folder of `--from`, or with a path in it. */
export type FolderFault =
  | "noFolder"
  | "empty"
  | "large"
  | "special"
  | "linkAtTop"
  | "outside"
  | "badPlace"
  | "nested"
  | "submodule"
  | "unmerged"
  | "unfiltered"
  | "unread"
  | "excluded"
  | "data"
  | "release"
  | "kind"
  | "behindLink"
  | "foreignLink";

/** A reason with its values. It never holds the content of a key. */
export interface DeployStop {
  readonly code: StopCode;
  readonly node: NodeName;
  /** A path, an address, or the words of a server or of the system; "": the code says it all. */
  readonly subject: string;
  /** A package, the start of a line, a count, or a value for `deploy_include`. */
  readonly detail?: string;
  /** The command that copies a path which `deploy_include` cannot name. */
  readonly copy?: string;
  /** For `badSource`, the server's folder and its main file, as an example of a layout. */
  readonly example?: readonly [folder: string, file: string];
  /** The answer of the host that serves, and that of the new revision. */
  readonly answers?: readonly [before: string, after: string];
  /** For `otherEdit`: that host lacks the revision in force, and so cannot deploy. */
  readonly isBehind?: boolean;
  /** For `wouldOpen`, the first files that would become public. `detail` counts all. */
  readonly opened?: readonly string[];
  /** For that and for `onlyContent`, the files that the rollback would leave. */
  readonly staying?: readonly StayingFiles[];
}

/** Files outside the configuration that a rollback to `revision` leaves. */
export interface StayingFiles {
  readonly paths: readonly string[];
  readonly revision: number;
  /** What the deployment has done. `later`: the file was written since. `lost`: see `isLost`. */
  readonly why: "changed" | "added" | "later" | "lost";
  /** True: no copy of the former files exists. */
  readonly isLost: boolean;
}
