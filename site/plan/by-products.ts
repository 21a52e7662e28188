/** Files that programs make on each host. A difference in them is nobody's edit. */

/** Backups of editors and packages, and what a server writes into its own folder. */
const BY_PRODUCT = /(?:~|\.(?:bak|old|orig|save|dpkg-\w+|rpm\w+|log|pid|lock|ocsp))$/;
/** Logs and compiled files among the content. */
const GENERATED = /\/__pycache__(?:\/|$)|\.log(?:[.-]\d+)?(?:\.gz)?$/;
/** An ACME client makes these folders on the host that renews. One may be a root of its own. */
const CHALLENGES = /\/\.well-known(?:$|\/acme-challenge(?:\/|$))/;

/** For a path of the configuration. */
export function isByProduct(path: string): boolean {
  return BY_PRODUCT.test(path);
}

/** For a path of the content. */
export function isGenerated(path: string): boolean {
  return GENERATED.test(path);
}

export function isChallenge(path: string): boolean {
  return CHALLENGES.test(path);
}

/** The files that SQLite keeps beside a database. They are of use only with that very file. */
export function listJournals(database: string): readonly string[] {
  return ["-journal", "-wal", "-shm"].map((ending) => database + ending);
}

/** The database that a journal of this name would belong to; any other path stays as it is. */
export function databaseOf(path: string): string {
  return path.replace(/-(?:journal|wal|shm)$/, "");
}
