export { openBackendOrders } from "./backend-states.ts";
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
  unlessDamaged,
} from "./opened.ts";
export {
  openContentChanges,
  openDeployment,
  openDifferingPages,
  openDrafts,
  openFileList,
  openKeptEntry,
  openPlan,
  openRevisionList,
} from "./revision-records.ts";
export {
  answersOrigins,
  listLeftOfTarget,
  listSparedPaths,
  withAbilities,
  withMixedTrees,
  withNoteFlags,
} from "./site-calls.ts";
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
