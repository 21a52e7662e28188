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

/** The manager with its locked code takes up to 100 MiB. The leak uses up the rest in seconds. */
const LEAKING_HOST_BYTES = 112 * 1024 * 1024;
/** Takes 4 MiB a second. */
const LEAK = "push @all, chr(rand 99) x 262144 and select undef, undef, undef, 1 / 16 while 1";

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
  parent=$(dirname $(own_group $1))
  group=$(mktemp -d $parent/lb-lab-XXXXXX) || return
  for _ in 1 2; do for pid in $(pids); do echo $pid >$group/cgroup.procs; done; done 2>/dev/null
  grep -q . $group/cgroup.procs
}
leave_group() {
  while [ -d "$group" ] && ! rmdir $group; do
    for pid in $(cat $group/cgroup.procs); do echo $pid >$parent/cgroup.procs; done; sleep 0.01
  done 2>/dev/null
}
own_group() {
  local top=/sys/fs/cgroup
  [ -d $top/$1 ] && top=$top/$1$(sed -n "s/^[0-9]*:$1://p" /proc/self/cgroup)
  echo $top/lb-lab-$init
}
join_own_groups() { for one in memory blkio; do echo $1 >$(own_group $one)/cgroup.procs; done; }
# set_group CONTROLLER FILE VALUE: only one version of control groups has the file.
set_group() { [ ! -e $(own_group $1)/$2 ] || echo "$3" >$(own_group $1)/$2; }
limit_memory() { set_group memory memory.max $1 && set_group memory memory.limit_in_bytes $1; }`;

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
  // A program leaks until the OOM killer ends it, and is started again. See `prepareFault`.
  "little-memory": {
    begin: `for pid in $(pids); do join_own_groups $pid; done 2>/dev/null
      limit_memory ${LEAKING_HOST_BYTES} && { (
        join_own_groups $BASHPID; echo 1000 >/proc/self/oom_score_adj
        while :; do perl -e '${LEAK}'; done
      ) &>/dev/null & leak=$!; }`,
    end: `kill -STOP $leak; kill -KILL $(pgrep -P $leak) $leak; wait $leak 2>/dev/null
      limit_memory 1T &&
        grep -qs '^oom_kill [1-9]' $(own_group memory)/memory.{events,oom_control}`,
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
 * Prepares a host that has its disk, and no agent yet. For `little-memory` it gets its own copy of
 * Node.js on a slow disk, whose pages count for its own control group. Otherwise the page cache of
 * this machine would keep Node.js in memory for it.
 */
export async function prepareFault(host: Host, name: FaultName): Promise<void> {
  if (name !== "little-memory") return;
  const begin = `set -e; work=$(mktemp -d)
    trap 'rmdir $(own_group memory) $(own_group blkio)' EXIT
    node=${process.execPath}
    programs=$(readlink -f $node $(ldd $node | awk '/libnode/ { print $3 }'))
    mkdir -p $work/files $(own_group memory) $(own_group blkio); cp $programs $work/files
    mkfs.ext4 -q -O ^has_journal -d $work/files $work/image 300M >/dev/null
    loop=$(losetup --read-only --find --show $work/image); rm -r $work
    nsenter -t $init -m sh -ec "mkdir /tmp/node; mount -o ro $loop /tmp/node"
    losetup --detach $loop
    for one in $programs; do nsenter -t $init -m mount --bind /tmp/node/$(basename $one) $one; done
    (join_own_groups $BASHPID; cat /proc/$init/root/tmp/node/*node* >/dev/null)
    device=$(cat /sys/block/$(basename $loop)/dev)
    set_group blkio io.max "$device riops=3000 rbps=125000000"
    set_group blkio blkio.throttle.read_iops_device "$device 3000"
    set_group blkio blkio.throttle.read_bps_device "$device 125000000"
    set_group memory memory.swap.max 0; set_group memory memory.swappiness 0
    echo begun; exec 3<&- &>/dev/null; tail --pid=$init -f /dev/null`;
  const { shell } = await beginScript(host, `${name}: the preparation`, begin);
  shell.unref();
}

/**
 * Begins a fault, and returns the function that ends it. A shell of its own holds the fault until
 * its input closes, so it also ends if the test is killed: a frozen writer cannot be killed.
 */
export async function strike(host: Host, name: FaultName): Promise<() => Promise<void>> {
  const { begin, end } = FAULTS[name];
  const script = `{ ${begin}; } && echo begun && read -r _
    ${end}`;
  const { shell, ended, complaints } = await beginScript(host, name, script);
  STEPS.note(`${host.name}: ${name} begins`);
  return async () => {
    shell.stdin.end();
    const [status] = await ended;
    STEPS.note(`${host.name}: ${name} ends`);
    if (status !== 0) throw new Error(`${host.name}: ${name} did not end: ${complaints.join("")}`);
  };
}

/** Starts a script that outlives the test, and waits for its first output. */
async function beginScript(host: Host, name: string, body: string) {
  const script = `trap '' INT TERM HUP PIPE; init=${host.initPid}; ${TOOLS}
    ${body}`;
  const env = labEnvironment(process.env["PATH"] ?? "");
  const shell = spawn("bash", ["--norc", "-c", script], { detached: true, env });
  const ended = once(shell, "close");
  const complaints: string[] = [];
  shell.stderr.on("data", (text: Buffer) => complaints.push(text.toString()));
  const hasBegun = once(shell.stdout, "data").then(() => true);
  if (!(await Promise.race([hasBegun, ended.then(() => false)]))) {
    throw new Error(`${host.name}: ${name} did not begin: ${complaints.join("")}`);
  }
  return { shell, ended, complaints };
}
