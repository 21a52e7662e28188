/** Folders of lb-cluster that other users have to enter, such as the one with the API's socket. */
import { mkdirSync } from "node:fs";

/** Makes the folder and its missing parents with mode 755, whatever the umask. */
export function makeSharedFolder(path: string): void {
  const umask = process.umask(0o022);
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 });
  } finally {
    process.umask(umask);
  }
}
