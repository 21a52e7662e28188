/** The value that the host's own files give a sysctl at boot, as sysctl.d(5) describes it. */
import { join } from "node:path";
import { listFolder, readText } from "../../../linux/host-checks/read-files.ts";

/** A file hides those of the same name in the folders before its own. */
const FOLDERS = ["lib", "usr/lib", "usr/local/lib", "run", "etc"];

/** Null if no file sets it. */
export function readConfiguredSysctl(name: string, root = "/"): string | null {
  const files = new Map(
    FOLDERS.map((folder) => join(root, folder, "sysctl.d")).flatMap((folder) =>
      listFolder(folder).map((file) => [file, join(folder, file)] as const),
    ),
  );
  // Distributions link it under this name. Without the link, `sysctl --system` still reads it.
  if (!files.has("99-sysctl.conf")) files.set("99-sysctl.conf", join(root, "etc/sysctl.conf"));
  const names = [...files.keys()].filter((file) => file.endsWith(".conf")).sort();
  const lines = names.flatMap((file) => readText(files.get(file) ?? "").split("\n"));
  const values = lines.flatMap((line) => {
    const [key = "", value] = line.split("=").map((part) => part.trim());
    return key.replace(/^-/, "").replaceAll("/", ".") === name ? (value ?? []) : [];
  });
  return values.at(-1) ?? null;
}
