/**
 * What the names of files and folders suggest about their contents. These are guesses, so they only
 * decide on a warning, or on a restart in place.
 */
import { basename } from "node:path";
import { isOfOneHost } from "../../agent/core/deployment/index.ts";
import { databaseOf, isByProduct, isChallenge, isGenerated } from "../plan/by-products.ts";

/** The last word of the name of a cache, of logs or of sessions, as in `page-cache`. */
const DISPOSABLE = /cached?$|^cache|(?:^|[-_.])(?:caches|logs?|sessions?|te?mp|locks?|pids?)$/i;
/** The same under the names that well-known programs use, and their stores of certificates. */
const DISPOSABLE_FOLDERS: ReadonlySet<string> = new Set(
  `templates_c compiled typo3temp wflogs thumbs thumbnails varnish squid caddy .acme.sh
  certificates letsencrypt lost+found .git .config .npm .pki .ssh`.split(/\s+/),
);
const LIBRARIES = /^(?:node_modules|vendor|\.?venv|site-packages|tests?|fixtures)$/;
/** Hidden files, and those that keep an empty folder in a repository or from being listed. */
const PLACEHOLDER = /^(?:\.|readme|index\.(?:[\w-]+\.)?(?:html?|php)$)/i;
/** PHP's sessions, temporary files, and the keys that a server makes for itself. */
const OF_ONE_HOST = /^(?:sess_|acme\.json$)|\.(?:cache|tmp|key|pem|crt)$/;
const UPLOADS = /^(?:.*uploads?|attachments|user[-_]?(?:content|files))$/i;
const DATA_FOLDER = /^(?:.*data|db|databases?|files|media|state|storage)$/i;
const DATA_FILE = /\.(?:sqlite3?|db|jsonl|ndjson|rdb|aof|bolt)$/;

/** True for a folder of which each host can make its own: a cache, logs, sessions. */
export function isDisposableFolder(path: string): boolean {
  const name = basename(path);
  const isKnown = isOfOneHost(path) || isGenerated(path) || isChallenge(path);
  // Laravel has its caches, sessions and compiled views there.
  if (isKnown || path.endsWith("/storage/framework")) return true;
  return DISPOSABLE.test(name) || DISPOSABLE_FOLDERS.has(name);
}

/** The same for a file. The journal of a database is nothing without that database. */
export function isDisposableFile(path: string): boolean {
  const name = basename(path);
  if (isGenerated(path) || isByProduct(path) || databaseOf(path) !== path) return true;
  if (PLACEHOLDER.test(name) || OF_ONE_HOST.test(name)) return true;
  return DISPOSABLE.test(name.replace(/\.\w+$/, ""));
}

/** True for a folder of code that others have written, which has folders of any name. */
export function isLibraryFolder(path: string): boolean {
  return LIBRARIES.test(basename(path));
}

export function isNamedLikeUploads(folder: string): boolean {
  return UPLOADS.test(basename(folder));
}

export function isNamedLikeData(path: string, isFolder: boolean): boolean {
  if (!isFolder) return DATA_FILE.test(path) && !isDisposableFile(path);
  return isNamedLikeUploads(path) || DATA_FOLDER.test(basename(path));
}
