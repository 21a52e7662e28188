/** Files of Debian's packages that are not installed. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { repositoryRoot } from "../../lab/repository-root.ts";

/** A file or folder of a package, by its path there without the first "/". */
export interface PackagedFile {
  readonly packageName: string;
  readonly path: string;
}

/**
 * Returns where the file is, which hosts of a lab see too. The package is downloaded once, without
 * what it depends on.
 */
export function fetchFile({ packageName, path }: PackagedFile): string {
  const folder = join(repositoryRoot(), "node_modules/.cache/debian", packageName);
  const file = join(folder, basename(path));
  if (existsSync(file)) return file;
  mkdirSync(folder, { recursive: true });
  const fetched = mkdtempSync(join(folder, "fetched-"));
  try {
    execFileSync("apt-get", ["-q", "download", packageName], { cwd: fetched, stdio: "pipe" });
    const [archive = ""] = readdirSync(fetched);
    const unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x "./$1"';
    execFileSync("sh", ["-c", unpack, archive, path], { cwd: fetched });
    renameSync(join(fetched, path), file);
  } catch (error) {
    // Test files run side by side, and another one may have fetched the same folder meanwhile.
    if (!existsSync(file)) throw error;
  } finally {
    rmSync(fetched, { recursive: true });
  }
  return file;
}
