/** Chooses the fix for a failed mechanism by the error that its program has printed. */
import { MECHANISMS, type MechanismResult } from "../base/index.ts";

/** The package of each program on Debian, and on RHEL. */
const PACKAGES = {
  ip: ["iproute2", "iproute"],
  arping: ["iputils-arping", "iputils"],
  ndptool: ["libndp-tools", "libndp"],
  ping: ["iputils-ping", "iputils"],
  nft: ["nftables", "nftables"],
  systemctl: ["systemd", "systemd"],
  timeout: ["coreutils", "coreutils"],
  nice: ["coreutils", "coreutils"],
  chrt: ["util-linux", "util-linux"],
  flock: ["util-linux", "util-linux"],
  ss: ["iproute2", "iproute"],
} as const;

const NOT_PERMITTED = /Operation not permitted|Permission denied/;
const NOT_IN_KERNEL = /not supported|Unknown device type|process rule: No such file|CONFIG_/;
const NOT_IN_PROGRAM = /syntax error|(?:unrecognized|invalid) option/;
const NEEDS_ROOT = "this needs real root, which a user namespace or a confined container lacks";

export interface AdvisedHost {
  readonly isDebian: boolean;
  readonly isInstalled: (program: string) => boolean;
  /** True after an update has removed the modules of the kernel that still runs. */
  readonly hasLostModules: boolean;
}

/** The result with the command that fixes it, if there is one. */
export function withAdvice(result: MechanismResult, host: AdvisedHost): MechanismResult {
  if (result.outcome !== "fails") return result;
  const { mechanism, problem: output } = result;
  const { program } = MECHANISMS[mechanism];
  const [installer, upgrade, name] = host.isDebian
    ? ["apt-get", "install", PACKAGES[program][0]]
    : ["dnf", "upgrade", PACKAGES[program][1]];
  if (!host.isInstalled(program)) {
    const problem = `${program} is not installed`;
    return { ...result, problem, isMissing: true, fix: `${installer} install ${name}` };
  }
  if (result.isLate) return { ...result, problem: `${output}; the host may be overloaded` };
  if (NOT_PERMITTED.test(output)) return { ...result, problem: `${output}; ${NEEDS_ROOT}` };
  if (NOT_IN_KERNEL.test(output)) return { ...result, fix: fixKernel(result, host) };
  const verb = NOT_IN_PROGRAM.test(output) ? upgrade : "reinstall";
  return { ...result, fix: `${installer} ${verb} ${name}` };
}

function fixKernel({ mechanism }: MechanismResult, host: AdvisedHost): string {
  if (host.hasLostModules) return "reboot  # the modules of the running kernel are gone";
  if (mechanism === "tunnel") return "modprobe vxlan";
  const install = host.isDebian
    ? "apt-get install linux-image-$(dpkg --print-architecture)"
    : "dnf upgrade kernel";
  return `${install}  # then reboot`;
}
