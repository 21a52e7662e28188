export { BACKEND_ORDERS, openBackendOrders } from "./backend-states.ts";
export {
  openAcceptedGaps,
  openBackup,
  openSavedSites,
  type SavedSite,
  separateContent,
} from "./backups.ts";
export {
  openCertificateDuties,
  openCertificateHistory,
  openCertificateParcel,
  openCertificates,
  PARCEL,
  TROUBLES,
  withAuthority,
} from "./certificate-records.ts";
export {
  ENCLOSED_PARTS,
  findFirstRelease,
  findUnwrittenValues,
  isOldExport,
  upgradeChanges,
  upgradeConfiguration,
  upgradeNotes,
} from "./configuration.ts";
export { describeCorrections, listCorrections, withoutOldDefaults } from "./corrections.ts";
export {
  findAdoptedRoots,
  guessParentMode,
  hasContentInFiles,
  isAclKnown,
  isSingleOf,
  listContentAmongFiles,
  selectConfiguration,
} from "./earlier-revisions.ts";
export {
  OWNERSHIP_FORMAT,
  openEvent,
  openLeftOnPeer,
  openOwnership,
  openPromises,
  openRingNumber,
  openUnmanaged,
  openWitnessAddresses,
} from "./host-records.ts";
export { type ChangeRecord, openInitRecord } from "./init-record.ts";
export {
  type Opened,
  type Opener,
  requireOpened,
  requireWritable,
  TEXTS,
  TRUE,
  unlessDamaged,
  WORD,
} from "./opened.ts";
export {
  DEPLOYMENT,
  LEFT_PATHS,
  openBroughtFiles,
  openContentChanges,
  openDeployment,
  openDifferingPages,
  openDrafts,
  openFileList,
  openKeptEntry,
  openPlan,
  openRevisionList,
  REVISION_LIST_MEMBERS,
  STEP_MEMBERS,
  STOP,
} from "./revision-records.ts";
export {
  answersOrigins,
  checksAccess,
  keepsBrought,
  listLeftOfTarget,
  listSparedPaths,
  runsProbes,
  withAbilities,
  withMixedTrees,
  withNoteFlags,
} from "./site-calls.ts";
export { FILE_ENTRY, LAYOUT, LEFT_CONTENT, SCOPE, SITE_PATH, SITE_SOURCE } from "./site-shapes.ts";
export {
  openAskedPlaces,
  openCommonPatch,
  openCommonState,
  openDataProgress,
  openDifferences,
  openDigests,
  openManifest,
  openMarks,
  openPeerMark,
} from "./site-state.ts";
