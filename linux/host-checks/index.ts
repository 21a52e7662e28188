/**
 * Checks of a host for the readiness and drift of balancers: by files, /proc and the name service,
 * never by a child process.
 */

export { adviseCloudPath, explainAnsweringAll } from "./answering-network.ts";
export {
  type CertificateFacts,
  type CertificatePair,
  checkCertificatePair,
  checkDates,
  checkLoadedPairs,
  checkPairs,
  describeCertificate,
  explainRefusedPair,
  listCompanions,
  parseCertificates,
  parseKey,
  readCertificates,
  readKey,
  splitCertificates,
} from "./certificates.ts";
export { openOwnerNames, openReaderDescriber, readAccounts } from "./file-access.ts";
export { findFixedMac, quietFixedMac } from "./fixed-mac.ts";
export {
  checkNames,
  type HostsLine,
  isNamedLike,
  lookUpHosts,
  readHostsLines,
  resolveHosts,
} from "./host-names.ts";
export {
  checkPorts,
  checkSharedPorts,
  explainClosed,
  findSocketOwners,
  isInTheWay,
  type ListeningSocket,
  readListening,
  readListenRows,
  readSocketLink,
  readUdpSockets,
  socketLinksOf,
  socketsOf,
  type WantedPort,
} from "./listening.ts";
export {
  checkListenAddress,
  explainAbsentAddress,
  isAddressHere,
  isInSubnet,
  isLoopback,
  isReachedHere,
  NONLOCAL_BIND_SYSCTLS,
  openAddressTest,
  plainAddress,
  readInterfaces,
  readSysctl,
  showHostPort,
  withoutBrackets,
} from "./local-addresses.ts";
export { inheritedNodeFlags } from "./own-node.ts";
export { parseArping } from "./parse-arping.ts";
export { isPlaceholder } from "./placeholder-certificates.ts";
export {
  areUnchanged,
  canOpenFiles,
  type FileStamps,
  isDebian,
  isOlder,
  isTouched,
  listFolder,
  readLink,
  readText,
  stampFile,
  stampFiles,
  statOf,
} from "./read-files.ts";
export { checkFolders, type DiskSpace, readDiskSpace, readMemory } from "./resources-left.ts";
export {
  activeLinkOf,
  checkUnitDisabled,
  disableCommand,
  findBootGap,
  handoverUnitOf,
  isMask,
  isUnitActive,
  OWN_UNIT_PREFIX,
  readUnitState,
  stopNotesOf,
  UNIT_FOLDERS,
  unitOfProcess,
  unlessStopping,
} from "./systemd-units.ts";
