/** The file systems that both hosts may mount. They are never read, because they may hang. */
import { readText } from "../../resource-agents/host-checks/index.ts";

const SHARED_TYPES: ReadonlySet<string> = new Set(
  `nfs nfs4 cifs smb3 ceph gfs2 ocfs2 lustre gpfs beegfs afs fuse.glusterfs fuse.ceph-fuse
  fuse.sshfs fuse.s3fs fuse.gcsfuse fuse.rclone fuse.juicefs fuse.mfs autofs`.split(/\s+/),
);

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
