/** Where paths lead: through which links, and onto which file systems. */
import { lstatSync, type Stats } from "node:fs";
import { basename, dirname, join } from "node:path";
import { readLink, readText } from "../../resource-agents/host-checks/index.ts";

/** Links that are followed from one name, as in the kernel. */
const LINKS_MAX = 40;
const SHARED_TYPES: ReadonlySet<string> = new Set(
  `nfs nfs4 cifs smb3 ceph gfs2 ocfs2 lustre gpfs beegfs afs fuse.glusterfs fuse.ceph-fuse
  fuse.sshfs fuse.s3fs fuse.gcsfuse fuse.rclone fuse.juicefs fuse.mfs autofs`.split(/\s+/),
);

/** A path without links, which need not exist, and the links that lead to it. */
export interface RealPath {
  readonly real: string;
  readonly links: readonly string[];
}

/** Returns a resolver that looks at each folder once. It does not look into `closed` folders. */
export function openResolver(isClosed: (path: string) => boolean): (path: string) => RealPath {
  const known = new Map<string, RealPath>();
  const follow = (path: string, depth: number): RealPath => {
    if (path === dirname(path)) return { real: path, links: [] };
    const found = known.get(path) ?? followLast(path, depth);
    known.set(path, found);
    return found;
  };
  const followLast = (path: string, depth: number): RealPath => {
    const parent = follow(dirname(path), depth);
    const real = join(parent.real, basename(path));
    const isLink = depth < LINKS_MAX && !isClosed(real) && lstatOf(real)?.isSymbolicLink();
    const target = isLink ? readLink(real) : null;
    if (target === null) return { real, links: parent.links };
    const next = follow(target.startsWith("/") ? target : `${parent.real}/${target}`, depth + 1);
    return { real: next.real, links: [...new Set([...parent.links, real, ...next.links])] };
  };
  return (path) => follow(path, 0);
}

/** The mount points of network and cluster file systems. */
export function listSharedMounts(mountinfo = readText("/proc/self/mountinfo")): readonly string[] {
  const lines = mountinfo.split("\n").map((line) => line.split(" "));
  // The last mount at a place hides the others, such as that of the automounter.
  const types = new Map(lines.map((fields) => [fields[4], fields[fields.indexOf("-") + 1]]));
  return [...types].flatMap(([point = "", type = ""]) => {
    if (!SHARED_TYPES.has(type) || point === "/") return [];
    return point.replace(/\\([0-7]{3})/g, (_all, code: string) =>
      String.fromCharCode(Number.parseInt(code, 8)),
    );
  });
}

/** Null for a path that leads nowhere, whatever the reason. */
export function lstatOf(path: string): Stats | null {
  try {
    return lstatSync(path, { throwIfNoEntry: false }) ?? null;
  } catch {
    return null;
  }
}
