import { readFileSync } from "node:fs";
import { shellWord } from "../../../base/index.ts";
import { runCommand } from "../../lab/index.ts";
import { DrillError } from "../drill-error.ts";

/** Vagrant waits that long for a host by itself, or longer if its box says so. */
const VAGRANT_LIMIT_MS = 1_200_000;
/** Tells the Vagrantfile that a host is not to be asked to shut down first. */
const POWER_CUT = { LB_POWER_CUT: "1" };

/** What the drill can do to the hosts from outside of them. */
export interface Hypervisor {
  /** The configuration for ssh that reaches this host; after each boot it may be another. */
  sshConfig(name: string): Promise<string>;
  /** Absent on the machine `client`, which has no `vagrant` command. */
  readonly power?: {
    /** Resolves a while after the host has lost its power. */
    off(name: string): Promise<unknown>;
    on(name: string): Promise<unknown>;
  };
}

/** For a drill on the machine that runs Vagrant. */
export const BY_VAGRANT: Hypervisor = {
  sshConfig: (name) => vagrant(["ssh-config", name]),
  power: {
    off: (name) => vagrant(["halt", "--force", name], POWER_CUT),
    on: (name) => vagrant(["up", "--no-provision", name]),
  },
};

/** For a drill on the machine `client`, with the file that its provisioner has written. */
export function bySshAlone(file: string): Hypervisor {
  try {
    const text = readFileSync(file, "utf8");
    return { sshConfig: () => Promise.resolve(text) };
  } catch (error) {
    throw new DrillError(`--ssh-config ${file}: expected a readable file: ${error}`);
  }
}

/** Runs vagrant and returns what it said; anything but status 0 ends the drill. */
async function vagrant(
  words: readonly string[],
  more: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { status, stdout, stderr } = await runCommand(["vagrant", ...words], {
    env: { ...process.env, ...more },
    timeoutMs: VAGRANT_LIMIT_MS,
  });
  if (status === 0) return stdout;
  const said = `${stderr}${stdout}`.trim().split("\n").slice(0, 5).join("\n");
  throw new DrillError(`vagrant ${words.map(shellWord).join(" ")}: status ${status}: ${said}`);
}
