/** What `lbctl`, the agent and the process `lb-deploy` tell each other. */

import type { ClosedFolder } from "../../../base/index.ts";
import type {
  ApiReply,
  ApiRequest,
  NodeName,
  OperationRequest,
  ResourceId,
} from "../model/index.ts";
import type { PageRequest, Unseen } from "./compare-answers.ts";
import type { DeployStop, StayingFiles } from "./deploy-stop.ts";
import type { FileChange, RevisionList, ShownDraft } from "./revision.ts";
import type { SiteComparison } from "./site-differences.ts";
import type { DeployStep } from "./step-deployment.ts";

/** The socket in the run folder on which `lbctl` reaches `lb-deploy`. Only root may open it. */
export const DEPLOY_SOCKET = "deploy.sock";
/** The folder of revisions in the state folder. */
export const REVISIONS_FOLDER = "revisions";
/** The file in it that has the deployment under way. */
export const OPEN_DEPLOYMENT = "open.json";
/**
 * The file in the run folder by which `lbctl` says that a deployment was typed. `lb-deploy` adds
 * the server's id to its name, and removes it with the next revision.
 */
export const ATTEMPT_MARK = "deployment-attempted";

/** A server, as the agent of this node knows it now. */
export interface DeployedServer {
  readonly order: OperationRequest;
  readonly peerIs: "member" | "away";
  /** True once this node knows what runs on it, and has a DC. */
  readonly isSettled: boolean;
  /** True while operations or a transition are under way. */
  readonly isBusy: boolean;
  readonly isCloned: boolean;
  /** True for a unit with data on either host. */
  readonly hasData?: boolean;
  readonly runsOn: readonly NodeName[];
  /** The addresses of the service, and for each that is active its node. */
  readonly addresses: readonly string[];
  readonly holders: readonly NodeName[];
  /** True when all addresses move without losing a request. */
  readonly handsOver: boolean;
  /** The properties `service-watch-paths` and `drift-ignore`, word by word. */
  readonly paths: readonly string[];
  readonly ignored: readonly string[];
  /** True: an edit of the other host stops a deployment; see the meta attribute `protect-edits`. */
  readonly protectsEdits?: boolean;
  /** True if the peer has last reported that its certbot cannot renew. */
  readonly peerCannotRenew?: boolean;
  /** The folders at which the cluster mounts file systems. */
  readonly clusterMounts?: readonly string[];
}

/** The first line of a client. `revision`: null for the files as they are, 0 for the one before. */
export interface DeployRequest {
  readonly kind: "deploy" | "list" | "drafts" | "restore" | "drop";
  readonly resource: ResourceId;
  readonly revision: number | null;
  readonly checks: readonly PageRequest[];
  readonly drainMs: number;
  readonly isForced: boolean;
  /** Restart the servers even if a reload seems enough. */
  readonly isRestart?: boolean;
  /** Replace the other host's changes of the configuration, and those of the content. */
  readonly overwrites?: boolean;
  readonly overwritesContent?: boolean;
  /** A rollback takes back all content that needs no removal, and was not written since. */
  readonly withContent?: boolean;
  /** It takes back these files, and all in these folders that was not written since. */
  readonly contentPaths?: readonly string[];
  /** The real path of a folder that has the wanted files. */
  readonly from?: string;
  /** The place where that folder belongs. Absent: it has the files under their full paths. */
  readonly to?: string;
  /** With `from`: remove what earlier folders have brought, and this one lacks. */
  readonly prunes?: boolean;
  /** True: the other host is offline, and this one goes on without it. */
  readonly isAlone?: boolean;
  /** True: the plan is only shown. */
  readonly isPlanOnly?: boolean;
  /** True: the plan has all changes. */
  readonly isFull?: boolean;
  /** True: the plan may offer new roots. Its client includes them, and asks again. */
  readonly mayInclude?: boolean;
  /** True: the plan is carried out without a question. */
  readonly isAgreed?: boolean;
  readonly by: string;
  /**
   * With `list`: compare the sites instead, on both hosts or at two addresses of this one.
   * `ownPages` leaves out files and proxied pages; `differingPages` repeats only what differed.
   */
  readonly compares?:
    | "hosts"
    | "ownPages"
    | "differingPages"
    | readonly [former: string, next: string];
}

/** The request for a comparison. */
export function compareRequest(
  resource: ResourceId,
  compares: NonNullable<DeployRequest["compares"]>,
): DeployRequest {
  const unused = { revision: null, checks: [], drainMs: 0, isForced: false, by: "" };
  return { kind: "list", resource, compares, ...unused };
}

/** Content that is not copied. `changing`: it was being written. */
export interface SkippedContent {
  readonly path: string;
  readonly why: "too-large" | "writable" | "unsafe" | "changing";
  /** The paths in a writable folder that differ between the hosts; null: it was not read. */
  readonly differing: readonly string[] | null;
  /** It is included data of the server. */
  readonly isData?: true;
  /** It is a whole document root, and not a folder in one. */
  readonly isRoot?: boolean;
  /** The folders above it that keep other users out. */
  readonly gates?: readonly ClosedFolder[];
}

/** The differences that a deployment leaves. */
export interface LeftAlone {
  readonly peer: NodeName;
  /** The first paths of content that stay as a host has them, and the number of all. */
  readonly kept: readonly (KeptContent & { readonly node: NodeName })[];
  readonly keptCount: number;
  readonly skipped: readonly SkippedContent[];
  /** Certificates that stay, because they were renewed. */
  readonly renewals: readonly string[];
  /** The words of `deploy_include`. */
  readonly included: readonly string[];
  /** The paths that the command is about, and leaves as they are. With one, it fails in the end. */
  readonly unmet?: readonly string[];
  /** Included content that is too large for a plan. It is unmet if this host has changes there. */
  readonly unread?: readonly string[];
  /** Later edits of the configuration, which a rollback keeps. */
  readonly edits?: readonly string[];
  /** The files of the undone deployments that a rollback leaves. */
  readonly pages?: readonly StayingFiles[];
  /** Included links of other users, which are copied without their targets. */
  readonly unfollowed?: readonly string[];
  /** Folders that releases share, which both hosts have and which are not included. */
  readonly ofReleases?: readonly string[];
  readonly uncopied?: readonly UncopiedPages[];
}

/** A document root, or a part of one, that is not in `deploy_include`. */
export interface UncopiedPages extends Pick<SkippedContent, "path" | "gates"> {
  /** False: it is too large, or `deploy_include` cannot name it. */
  readonly canInclude: boolean;
}

/** The number of changes of each kind in a folder of the content. */
export type FolderChanges = { readonly folder: string } & Readonly<
  Record<FileChange["how"], number>
>;

/** A root that the other host lacks, with its word for `deploy_include`. */
export interface NewRoot {
  readonly word: string;
  readonly files: number;
  readonly bytes: number;
}

/** A part of the folder of `--from` that is not deployed. */
export interface LeftOutPath {
  /** Its path in that folder; that of a folder ends with a slash. */
  readonly name: string;
  /**
   * `beside`: it is no part of the site. `sparse`: only the commit has it. `stray`: it is hidden or
   * an editor's copy, and Git does not track it.
   */
  readonly why: "beside" | "ignored" | "sparse" | "stray";
}

/** A deployment before it begins. */
export interface ShownPlan {
  readonly resource: ResourceId;
  readonly revision: number;
  readonly restores: number;
  /** The revision that is in force before it; 0: none. */
  readonly replaces: number;
  /** The hosts in the order in which they get it. */
  readonly nodes: readonly NodeName[];
  /** The first changes, with the differences that may be shown, and the number of all. */
  readonly changes: readonly (FileChange & {
    readonly lines: readonly string[];
    readonly isContent?: true;
    /** With `--from`, where the hosts differ: the one that this change is for. */
    readonly node?: NodeName;
  })[];
  readonly changeCount: number;
  /** All changes of the content, by folder. */
  readonly content?: readonly FolderChanges[];
  /** With one of these, the plan is not carried out; see `mayInclude`. */
  readonly newRoots?: readonly NewRoot[];
  /** Edits by hand that it replaces. */
  readonly replaced: readonly { readonly node: NodeName; readonly path: string }[];
  /** Files that the server reads, that differ, and that lie outside of the allowed folders. */
  readonly outside: readonly string[];
  /** Folders that the server writes to, and that each host keeps as they are. */
  readonly data: readonly string[];
  readonly left: LeftAlone;
  /** Files that the revision lacks, and that stay because a package owns them. */
  readonly owned: readonly {
    readonly node: NodeName;
    readonly path: string;
    readonly by: string;
  }[];
  /** With `--from`: files that an earlier folder has brought, and that stay without `--prune`. */
  readonly unpruned?: readonly string[];
  /** With `--from`: the folder is a checkout, and a file of the site differs from its commit. */
  readonly hasUncommittedChanges?: true;
  /** With `--from`: the first parts of the folder that are not deployed, for each reason. */
  readonly leftOut?: readonly LeftOutPath[];
  /**
   * The files that get another owner or mode, as in `640 root:apache`. With `--from`, also the new
   * ones that not all users can read; they have no `before`.
   */
  readonly modes?: readonly {
    readonly path: string;
    readonly before?: string;
    readonly after: string;
  }[];
  /** The host that is offline, and does not get the revision. */
  readonly without?: NodeName;
  /** Files that a running server has not read yet, where no file differs. */
  readonly unread: readonly { readonly node: NodeName; readonly path: string }[];
  /** Earlier edits that were taken back on this host. */
  readonly drafts: readonly ShownDraft[];
  /** The rollback that has withdrawn the files which this one brings; 0: none. */
  readonly withdrawnBy: number;
  readonly needsRestart: boolean;
  /** True: the server has data, so it keeps the virtual IP during its restart. */
  readonly isInPlace?: boolean;
  /** True: only certificates change, which HAProxy takes without a reload where it can. */
  readonly isOfCertificates?: boolean;
  /** How an address leaves its host on the way; `stop`: it has no `allow-migrate`. */
  readonly move: "none" | "handover" | "stop";
  /** False: the first host runs no server on which the revision could be tried. */
  readonly isTried: boolean;
  /** The pages and new backends that cannot be compared, as far as that is known already. */
  readonly unseen: readonly Unseen[];
}

/** True for a note about a path that has changed since the plan, so that the command fails. */
export function isUnmetNote({ code }: StepNote): boolean {
  return code === "skipped";
}

/** Facts about a step. */
export interface StepNote {
  readonly code:
    | "sent"
    | "tested"
    | "loaded"
    | "restarted"
    | "complains"
    | "compared"
    | "unasked"
    | "portsOpen"
    | "probed"
    | "draining"
    | "handedOver"
    | "stays"
    | "restored"
    | "kept"
    | "skipped"
    | "packaged"
    | "stuck";
  readonly node: DeployStep["node"];
  /** A number, a folder or a cause, as the code needs it. */
  readonly value: string;
}

/** What a stop has done to the files of the host where the command was typed. */
export type EditFate = "inPlace" | "takenBack" | "none";

/** Lines to a client. It answers `plan` and `doubt` with `true` or `false`; it may `cancel`. */
export type DeployNews =
  | ({ readonly kind: "compared" } & SiteComparison)
  | { readonly kind: "list"; readonly resource: ResourceId; readonly list: RevisionList }
  | { readonly kind: "drafts"; readonly drafts: readonly ShownDraft[] }
  | { readonly kind: "restored" | "dropped"; readonly draft: ShownDraft; readonly kept: string }
  | ({ readonly kind: "same" } & Pick<
      ShownPlan,
      | "revision"
      | "outside"
      | "drafts"
      | "data"
      | "left"
      | "owned"
      | "unpruned"
      | "leftOut"
      | "without"
    >)
  | { readonly kind: "plan"; readonly plan: ShownPlan }
  | { readonly kind: "note"; readonly note: StepNote }
  | { readonly kind: "doubt"; readonly pages: readonly DeployStop[]; readonly areRemoved: boolean }
  | { readonly kind: "overruled" | "retrying"; readonly stop: DeployStop }
  | {
      readonly kind: "done";
      readonly revision: number;
      readonly unseen: readonly Unseen[];
      /** True for many sites without an application: the same files give the same pages. */
      readonly hasStaticSites?: boolean;
      /** True if nothing has shown that the servers have read the new files. */
      readonly isOnlyReloaded?: boolean;
    }
  | {
      readonly kind: "stopped";
      readonly stop: DeployStop;
      readonly revision: number;
      readonly edit: EditFate;
      /** Changes of code that stay on this host, and the revision from before them. */
      readonly code?: { readonly paths: readonly string[]; readonly revision: number };
    };

/** From the agent to `lb-deploy`. `client` comes with a socket. */
export type ToDeployer =
  | { readonly kind: "client" | "peerMet" | "peerLost" | "end" }
  | { readonly kind: "text"; readonly text: string }
  | {
      readonly kind: "reply";
      readonly id: number;
      readonly reply: ApiReply | DeployedServer | null;
    };

/** From `lb-deploy` to the agent. `idle` has the number of messages that it has seen. */
export type FromDeployer =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "request"; readonly id: number; readonly request: ApiRequest }
  | { readonly kind: "describe"; readonly id: number; readonly resource: ResourceId }
  | {
      readonly kind: "log";
      readonly event: "deploymentBegun" | "deploymentEnded" | "certificatesDeployed";
      readonly fields: Readonly<Record<string, string | number>>;
    }
  /** The number of batches of requests that are under way to this host's servers. */
  | { readonly kind: "probing"; readonly count: number }
  /** A text of the peer was malformed, and has been dropped. */
  | { readonly kind: "dropped"; readonly problem: string }
  | { readonly kind: "filesWhole" }
  | { readonly kind: "idle"; readonly seen: number };

/** A difference that a deployment does not end. */
export interface KeptContent {
  readonly path: string;
  /**
   * `later`: it has changed since the deployment that is rolled back. `emptied`: its root is empty
   * or missing on the source host.
   */
  readonly why: "theirs" | "both" | "no-target" | "later" | "emptied";
}
