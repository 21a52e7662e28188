/** Faults of a whole host that pass by themselves, and the disk that some of them need. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { STEPS } from "../evidence.ts";
import type { Host, Lab } from "../index.ts";
import { must } from "../pair/pair.ts";
import { labEnvironment, mustRun } from "../run-command.ts";

/** The mount point of a host's own file system. Parts of its /var are bound from there. */
const DISK = "/tmp/disk";

/**
 * For the scripts below, which run outside of the host whose PID 1 is $init. The disk is reached
 * through an open descriptor, so that it can be thawed after the host has been killed.
 */
const TOOLS = `
exec 3</proc/$init/root${DISK} || exit
disk=/proc/$$/fd/3/
pids() { pgrep --ns $init --nslist pid | grep -vx $init; }
firewall() { nsenter -t $init -n nft "$*"; }
drop() {
  firewall "add table $1 fault; add chain $1 fault $2 { type filter hook $2 priority 0; };
    add rule $1 fault $2 $3 drop"
}
files_of() { awk '/open files/ { print $4 }' /proc/$1/limits; }
limit_files() {
  # In a container, root may lack the right to limit the processes of other users.
  setpriv $(ps -o uid=,gid= -p $1 | awk '{ print "--reuid=" $1, "--regid=" $2 }') --clear-groups \\
    prlimit -p $1 --nofile=$2:
}
enter_group() {
  parent=/sys/fs/cgroup
  [ -d $parent/$1 ] && parent=$parent/$1$(sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup)
  group=$(mktemp -d $parent/lb-lab-XXXXXX) || return
  for _ in 1 2; do for pid in $(pids); do echo $pid >$group/cgroup.procs; done; done 2>/dev/null
  grep -q . $group/cgroup.procs
}
leave_group() {
  while [ -d "$group" ] && ! rmdir $group; do
    for pid in $(cat $group/cgroup.procs); do echo $pid >$parent/cgroup.procs; done; sleep 0.01
  done 2>/dev/null
}`;

export const FAULT_NAMES = [
  "frozen-disk",
  "full-disk",
  "read-only-disk",
  "no-forks",
  "no-descriptors",
  "little-memory",
  "hanging-resolver",
  "paused-host",
] as const;

export type FaultName = (typeof FAULT_NAMES)[number];

/** The scripts that begin and end each fault. */
const FAULTS: Readonly<Record<FaultName, { readonly begin: string; readonly end: string }>> = {
  "frozen-disk": { begin: "fsfreeze -f $disk", end: "fsfreeze -u $disk" },
  "full-disk": {
    begin: `cat /dev/zero >$disk/big 2>/dev/null; sync -f $disk
      for n in $(seq 500); do echo >$disk/big$n || break; done 2>/dev/null; [ $n != 500 ]`,
    end: "rm -f $disk/big*",
  },
  // A file system with open files cannot be remounted. Immutable files refuse writes as well.
  "read-only-disk": {
    begin: "find $disk -type f,d -exec chattr +i {} + 2>/dev/null; ! touch $disk/new 2>/dev/null",
    end: "find $disk -type f,d -exec chattr -i {} +",
  },
  "no-forks": { begin: "enter_group pids && echo 1 >$group/pids.max", end: "leave_group" },
  // Root is exempt from the kernel's limit for a whole host, so each process gets its own.
  "no-descriptors": {
    begin: `declare -A limits; for pid in $(pids); do
        limits[$pid]=$(files_of $pid); limit_files $pid 3
      done 2>/dev/null; [ \${#limits[@]} != 0 ]`,
    end: `for pid in $(pids); do
        [ "$(files_of $pid)" = 3 ] && limit_files $pid \${limits[$pid]:-1024}
      done 2>/dev/null; true`,
  },
  // Nothing is killed: whatever needs more than 2 MiB of new memory waits for it, or is refused.
  "little-memory": {
    begin: `enter_group memory && if [ -e $group/memory.high ]; then echo 2M >$group/memory.high
      else echo 1 >$group/memory.oom_control && echo 2M >$group/memory.limit_in_bytes ||
        cat $group/memory.usage_in_bytes >$group/memory.limit_in_bytes; fi`,
    end: `if [ -e $group/memory.high ]; then echo max >$group/memory.high
      else echo -1 >$group/memory.limit_in_bytes; fi; leave_group`,
  },
  "hanging-resolver": {
    begin: "drop inet input 'udp sport 53'",
    end: "firewall delete table inet fault",
  },
  // The kernel of a paused machine does not answer either.
  "paused-host": {
    begin: `drop inet input && drop inet output && drop arp input && drop arp output &&
      { kill -STOP $(pids) 2>/dev/null; true; }`,
    end: `firewall "delete table inet fault; delete table arp fault"
      kill -CONT $(pids) 2>/dev/null; true`,
  },
};

/** Moves the logs, the state and the pages of a host to a file system of its own. */
export async function addDisk(lab: Lab, host: Host): Promise<void> {
  const image = join(lab.folder, `${host.name}.img`);
  await mustRun(["mkfs.ext4", "-q", "-m0", "-N2000", image, "64M"]);
  const device = (await mustRun(["losetup", "--find", "--show", image])).trim();
  const move = `mkdir ${DISK}; mount ${device} ${DISK}
    for d in log lib cache www; do cp -a /var/$d ${DISK}; mount --bind ${DISK}/$d /var/$d; done`;
  try {
    await must(host, "sh -e", move);
  } finally {
    // The kernel frees the device once the host's mounts have gone.
    await mustRun(["losetup", "--detach", device]);
  }
}

/**
 * Begins a fault, and returns the function that ends it. A shell of its own holds the fault until
 * its input closes, so it also ends if the test is killed: a frozen writer cannot be killed.
 */
export async function strike(host: Host, name: FaultName): Promise<() => Promise<void>> {
  const { begin, end } = FAULTS[name];
  const script = `trap '' INT TERM HUP PIPE; init=${host.initPid}; ${TOOLS}
    { ${begin}; } && echo begun && read -r _
    ${end}`;
  const env = labEnvironment(process.env["PATH"] ?? "");
  const shell = spawn("bash", ["--norc", "-c", script], { detached: true, env });
  const ended = once(shell, "close");
  let complaints = "";
  shell.stderr.on("data", (text: Buffer) => {
    complaints += text.toString();
  });
  const hasBegun = once(shell.stdout, "data").then(() => true);
  if (!(await Promise.race([hasBegun, ended.then(() => false)]))) {
    throw new Error(`${host.name}: ${name} did not begin: ${complaints}`);
  }
  STEPS.note(`${host.name}: ${name} begins`);
  return async () => {
    shell.stdin.end();
    const [status] = await ended;
    STEPS.note(`${host.name}: ${name} ends`);
    if (status !== 0) throw new Error(`${host.name}: ${name} did not end: ${complaints}`);
  };
}
