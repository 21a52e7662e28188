// The management controllers of both hosts: ipmi_sim of OpenIPMI on the client's side of the
// network, whose power commands switch the hosts of the lab off and on.

import type { ChildProcess } from "node:child_process";
import { type FSWatcher, mkdirSync, readFileSync, watch, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../lab.ts";
import { killGroup } from "../run-command.ts";

const FIRST_PORT = 6231;
/** What an agent is told to reach them. */
const USER = "admin";
const PASSWORD = "not-for-people";

/** Commands that make a controller in the simulator: it has neither sensors nor other parts. */
const COMMANDS = `mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
sel_enable 0x20 1000 0x0a
mc_enable 0x20
`;

/**
 * What the simulator calls for each power command. The state asked for goes into one file, and is
 * there once it stands in the other one.
 */
const CHASSIS = `#!/bin/sh
cd "$1" && shift 2
verb=$1 && shift
case $verb in
  get)
    for name; do
      if [ "$name" = power ]; then echo "power:$(cat is)"; else echo "$name:0"; fi
    done ;;
  set)
    while [ $# -gt 1 ]; do
      if [ "$1" = power ]; then
        printf %s "$2" >wanted
        until [ "$(cat is)" = "$2" ]; do sleep 0.005; done
      fi
      shift 2
    done ;;
esac
`;

/** What a controller does with its host. */
export interface SwitchedHost {
  readonly name: string;
  readonly isUp: boolean;
  crash(): Promise<unknown>;
  boot(): Promise<void>;
}

/** The hosts, a folder for the controllers' files, and the network in which they run. */
interface SwitchedLab<Host> {
  readonly hosts: readonly Host[];
  readonly folder: string;
  readonly client: Pick<Lab["client"], "spawn">;
}

/** Both controllers. */
export interface PowerSwitches<Host extends SwitchedHost = Lab["hosts"][0]> {
  /** The parameters of a fence device for this host, as words of a command. */
  parametersFor(host: Host): string;
  /** What is done after a host was switched on again; nothing by default. */
  onBoot: (host: Host) => Promise<void>;
  close(): Promise<void>;
}

/** Starts the controllers; the lab must have been opened. */
export function openPowerSwitches<Host extends SwitchedHost>(
  lab: SwitchedLab<Host>,
  clientAddress: string,
): PowerSwitches<Host> {
  const opened = lab.hosts.map((host, index) => {
    const port = FIRST_PORT + index;
    return { ...openSwitch(lab, host, { port, clientAddress }), host, port };
  });
  const switches: PowerSwitches<Host> = {
    onBoot: async () => {},
    parametersFor: (host) => {
      const port = opened.find((each) => each.host === host)?.port ?? 0;
      return (
        `ip=${clientAddress} ipport=${port} username=${USER} password=${PASSWORD} lanplus=1 ` +
        `cipher=3 pcmk_host_list=${host.name}`
      );
    },
    close: async () => {
      for (const { watcher, simulator } of opened) {
        watcher.close();
        killGroup(simulator);
      }
      await Promise.all(opened.map(({ settle }) => settle()));
    },
  };
  for (const each of opened) each.tell((host) => switches.onBoot(host));
  return switches;
}

interface OpenSwitch<Host> {
  readonly watcher: FSWatcher;
  readonly simulator: ChildProcess;
  readonly tell: (onBoot: (host: Host) => Promise<void>) => void;
  /** Ends when the host is as it was last asked to be. */
  readonly settle: () => Promise<void>;
}

function openSwitch<Host extends SwitchedHost>(
  lab: SwitchedLab<Host>,
  host: Host,
  { port, clientAddress }: { readonly port: number; readonly clientAddress: string },
): OpenSwitch<Host> {
  const folder = join(lab.folder, `power-${host.name}`);
  mkdirSync(join(folder, "state"), { recursive: true });
  const write = (name: string, text: string, mode = 0o644) =>
    writeFileSync(join(folder, name), text, { mode });
  write("chassis", CHASSIS, 0o755);
  write("commands", COMMANDS);
  write("lan.conf", configurationOf(folder, { name: host.name, port, clientAddress }));
  write("is", "1");
  write("wanted", "1");
  let onBoot: (host: Host) => Promise<void> = async () => {};
  let turn = Promise.resolve();
  const follow = async (): Promise<void> => {
    const wanted = readFileSync(join(folder, "wanted"), "utf8");
    const isBooted = wanted === "1" && !host.isUp;
    if (wanted === "0" && host.isUp) await host.crash();
    if (isBooted) await host.boot();
    if (wanted !== "") write("is", wanted);
    if (isBooted) await onBoot(host);
  };
  const watcher = watch(folder, (_kind, name) => {
    if (name === "wanted") turn = turn.then(follow);
  });
  const words = ["-n", "-c", join(folder, "lan.conf"), "-f", join(folder, "commands")];
  const simulator = lab.client.spawn("ipmi_sim", [...words, "-s", join(folder, "state")]);
  return {
    watcher,
    simulator,
    tell: (next) => {
      onBoot = next;
    },
    settle: () => turn,
  };
}

function configurationOf(
  folder: string,
  { name, port, clientAddress }: { name: string; port: number; clientAddress: string },
): string {
  const levels = ["callback", "user", "operator", "admin"];
  return `name "${name}"
set_working_mc 0x20
startlan 1
  addr ${clientAddress} ${port}
  priv_limit admin
${levels.map((level) => `  allowed_auths_${level} none md2 md5 straight`).join("\n")}
  guid a123456789abcdefa123456789abcdef
endlan
chassis_control "${join(folder, "chassis")} ${folder} 0x20"
startnow false
user 2 true "${USER}" "${PASSWORD}" admin 10 none md2 md5 straight
`;
}
