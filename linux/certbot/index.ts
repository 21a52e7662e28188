/** Reads and adopts certbot's state. Not a resource agent: certbot keeps its own timer. */
export {
  type AdoptionHost,
  explainNotAdopted,
  HOOK_FILE,
  HOOK_TEXT,
  isAdopting,
  listHookScripts,
  listSettingFiles,
} from "./adoption.ts";
export {
  checkRenewals,
  findCertbot,
  installCommand,
  isCertbotRunning,
  listMissingPlugins,
  type RenewalProblem,
} from "./installation.ts";
export {
  CERTBOT_FOLDER,
  isRenewedByDns,
  type Lineage,
  listLineages,
  listVersions,
  openLineageFinder,
  RENEWAL_FOLDER,
  readLineage,
  renewalFileOf,
} from "./lineages.ts";
export { pauseRenewals, readSettingFile, withoutPause } from "./pause.ts";
export { findIdleTimer, listStarters } from "./starters.ts";
