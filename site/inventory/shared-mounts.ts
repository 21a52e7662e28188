/** The file systems that both hosts may mount. They are never read, because they may hang. */
import { readText } from "../../linux/host-checks/index.ts";

const SHARED_TYPES: ReadonlySet<string> = new Set(
  `nfs nfs4 cifs smb3 ceph gfs2 ocfs2 lustre gpfs beegfs afs fuse.glusterfs fuse.ceph-fuse
  fuse.sshfs fuse.s3fs fuse.gcsfuse fuse.rclone fuse.juicefs fuse.mfs autofs`.split(/\s+/),
);

/** One mounted file system. */
export interface Mount {
  /** A new mount at the same place has another id. */
  readonly id: string;
  readonly point: string;
  readonly type: string;
}

/** The mount points of network and cluster file systems. */
export function listSharedMounts(mountinfo?: string): readonly string[] {
  return listMounts(mountinfo).flatMap(({ point, type }) => (SHARED_TYPES.has(type) ? point : []));
}

/** The mounted file systems that depend on another machine or on a program, and so may hang. */
export function listRemoteMounts(mountinfo?: string): readonly Mount[] {
  return listMounts(mountinfo).filter(
    ({ type }) => type !== "autofs" && (SHARED_TYPES.has(type) || /^fuse(?:\.|$)/.test(type)),
  );
}

function listMounts(mountinfo = readText("/proc/self/mountinfo")): readonly Mount[] {
  const mounts = mountinfo.split("\n").map((line) => {
    const fields = line.split(" ");
    const point = (fields[4] ?? "").replace(/\\([0-7]{3})/g, (_all, code: string) =>
      String.fromCharCode(Number.parseInt(code, 8)),
    );
    return { id: fields[0] ?? "", point, type: fields[fields.indexOf("-") + 1] ?? "" };
  });
  // The last mount at a place hides the others, such as that of the automounter.
  const visible = new Map(mounts.map((mount) => [mount.point, mount]));
  return [...visible.values()].filter(({ point }) => point !== "/");
}
