/** A copy of this host's file system to install packages into; this host's own stays as it is. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LABS_FOLDER } from "../../lab/stale-labs.ts";

/** Stands in for systemd, which does not run here: keeps what it was asked. */
const SYSTEMCTL = `#!/bin/sh
echo "$*" >>/var/systemctl-calls
`;
/** Takes away what this host may have of lb-cluster. */
const WITHOUT_CLUSTER = `
installed=$(dpkg-query -W -f '\${Package} ' 'lb-cluster*' 2>/dev/null)
[ -z "$installed" ] || dpkg --purge $installed
rm -rf /etc/lb-cluster /var/lib/lb-cluster /var/log/lb-cluster /etc/default/lb-agent* \\
  /etc/sysconfig/lb-agent* /etc/systemd/system/lb-agent.* /etc/systemd/system/*/lb-agent.* \\
  /var/systemctl-calls
! getent group haadmin >/dev/null || groupdel haadmin`;
/** rpm and dpkg wait for the disk, which others may keep busy. */
const COMMAND_MAX_MS = 300_000;

/** What a command in the copy said and how it ended. */
export interface Ended {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** What is written goes to a folder of its own, over this host's files. Needs root. */
export class Overlay {
  readonly folder = mkdtempSync(join(tmpdir(), "lb-overlay-"));
  readonly #systemd: "mocked" | "stopped";
  /** Paths of this host that the copy was made without. */
  readonly #leftOut: readonly string[];

  /** `mocked`: systemd seems to run. `stopped`: it does not, and systemctl is the real one. */
  constructor(systemd: "mocked" | "stopped" = "mocked") {
    this.#systemd = systemd;
    for (const name of ["upper", "work", "root"]) mkdirSync(join(this.folder, name));
    hideLabs(join(this.folder, "upper"));
    const mock = `rm -f /usr/bin/systemctl && cat >/usr/bin/systemctl <<'END'
${SYSTEMCTL}
END
      chmod 755 /usr/bin/systemctl`;
    this.must(`set -e\n${systemd === "mocked" ? mock : ""}\nset +e${WITHOUT_CLUSTER}`);
    this.#leftOut = this.#changed("/").flatMap(({ path, isGone }) => (isGone ? [path] : []));
  }

  /** Runs a shell script in the copy; `files` is there as /files. */
  run(script: string, files = this.folder): Ended {
    const { folder } = this;
    const mounts = `cd ${folder}
      mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
      mount -t tmpfs none root/run
      mkdir -p root/files ${this.#systemd === "mocked" ? "root/run/systemd/system" : ""}
      # The name servers are often a link into /run.
      if [ -f /etc/resolv.conf ]; then cp --parents "$(readlink -f /etc/resolv.conf)" root; fi
      mount --bind ${files} root/files
      mount --rbind /dev root/dev
      mount --rbind /sys root/sys
      mount -t proc none root/proc
      PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:${dirname(process.execPath)}
      export PATH
      # Only below the root of its mount namespace can a process make and enter namespaces.
      cd root
      mount -n --move . /
      exec chroot . /bin/sh -c "$1"`;
    const words = ["--mount", "--pid", "--fork", "sh", "-ec", mounts, "sh", script];
    const options = { encoding: "utf8", timeout: COMMAND_MAX_MS } as const;
    const { status, stdout, stderr, error } = spawnSync("unshare", words, options);
    if (error !== undefined) throw error;
    return { status, stdout, stderr };
  }

  /** The same; throws when it fails. */
  must(script: string, files = this.folder): string {
    const { status, stdout, stderr } = this.run(script, files);
    if (status === 0) return stdout;
    throw new Error(`${script}: status ${status}\n${stdout}${stderr}`);
  }

  /** What systemd was asked for since the last call. */
  systemctlCalls(): readonly string[] {
    const file = "/var/systemctl-calls";
    const text = this.must(`touch ${file} && cat ${file} && rm ${file}`);
    return text.split("\n").filter((line) => line !== "");
  }

  /** Files and folders that are in the copy and not on this host, as paths there. */
  added(): readonly string[] {
    const wasThere = (path: string) =>
      existsSync(path) && !this.#leftOut.some((gone) => `${path}/`.startsWith(`${gone}/`));
    return this.#changed("/").flatMap(({ path, isGone }) =>
      isGone || wasThere(path) || isOwnTool(path) ? [] : [path],
    );
  }

  /** Removes it. */
  close(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  #changed(folder: string): readonly { readonly path: string; readonly isGone: boolean }[] {
    const upper = join(this.folder, "upper");
    return readdirSync(join(upper, folder)).flatMap((name) => {
      const path = join(folder, name);
      const found = lstatSync(join(upper, path));
      // A character device is the mark of a deleted file.
      const isGone = found.isCharacterDevice();
      return [{ path, isGone }, ...(found.isDirectory() ? this.#changed(path) : [])];
    });
  }
}

/** The copy has its own process ids, so a drill there would take running labs for abandoned. */
function hideLabs(upper: string): void {
  const labs = join(upper, LABS_FOLDER);
  execFileSync("install", ["-d", "-m", "1777", dirname(labs)]);
  execFileSync("mknod", [labs, "c", "0", "0"]);
}

/** The stand-in for systemd, the mount point, and what package managers keep. */
function isOwnTool(path: string): boolean {
  const own = ["/usr/bin/systemctl", "/files", "/var/systemctl-calls", "/var/unit-active"];
  if (path.includes("/.rpmdb")) return true;
  return own.includes(path) || /^\/var\/(lib|log|cache)\/(dpkg|rpm|debconf)/.test(path);
}
