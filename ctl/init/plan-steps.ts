/**
 * The plan of `init` and `join`: from facts to steps, without I/O. Each step is made of commands
 * that a person could type. What is already so gets no step, which is why a run can be repeated.
 */
import {
  type Cib,
  type FixStep,
  listPrimitives,
  type NameValues,
  readProperty,
} from "../../agent/core/model/index.ts";
import { addressFamily, nameFirst } from "../../base/index.ts";
import type { ClosedZone } from "../doctor/check-firewall.ts";
import { type AddressRecipe, isUnit, type ServerRecipe } from "./recipe.ts";
import { renderStatusPage } from "./status-page.ts";

const NONLOCAL_FILE = "/etc/sysctl.d/99-z-lb-cluster-bind.conf";
export const SERVICES: Readonly<Record<string, string>> = { "80/tcp": "http", "443/tcp": "https" };
const PAGES_NAMED = 3;
export const WEB_PORTS = [80, 443];

export interface InitStep {
  /** The same in every run; absent: `cluster destroy` needs no record of this step. */
  readonly key?: string;
  /** Its line in the plan; "": the line before says it. */
  readonly text: string;
  readonly run: readonly FixStep[];
  readonly undo?: readonly FixStep[];
  /** Files and folders that it changes. An undo restores them, unless they have changed again. */
  readonly files?: readonly string[];
  /** Commands that follow once these files are restored. */
  readonly reload?: readonly FixStep[];
  /** It is done when the agent answers, or this server does, and not when its commands end. */
  readonly awaits?: "agent" | ServerRecipe;
}

/** Something that is left to the operator. `command` does it, in one or more lines; "": none. */
export interface Note {
  readonly text: string;
  readonly command: string;
}

/** A server as it is on this host. */
export interface ServerState {
  readonly server: ServerRecipe;
  /** 0: it does not run. */
  readonly pid: number;
  /** The distribution's unit that it runs in; "": none. */
  readonly unit: string;
  readonly enabledUnits: readonly string[];
  /** Those of them whose SysV script is enabled too, as on Debian. */
  readonly sysvUnits?: readonly string[];
  /** `unread`: the files have it, and the running server does not. */
  readonly statusPage: "fine" | "missing" | "unread";
  /** A file that has changed since the running server read it; "": none. */
  readonly unread: string;
}

export interface HostLook {
  readonly servers: readonly ServerState[];
  readonly closed: readonly ClosedZone[];
  /** True if firewalld knows the service `lb-cluster`. */
  readonly knowsService: boolean;
  readonly booleansOff: readonly string[];
  /** Kernel settings that keep a server from listening on an address of the other host. */
  readonly bindSwitchesOff: readonly string[];
  /** The harmless fixes of the doctor. */
  readonly fixes: readonly InitStep[];
}

export function command(...words: readonly [string, ...string[]]): FixStep {
  return { words };
}

export function writeFile(path: string, input: string): FixStep {
  return { words: ["tee", path], input };
}

function reloadIfRunning(unit: string): readonly FixStep[] {
  return unit === "" ? [] : [command("systemctl", "try-reload-or-restart", unit)];
}

/** Makes running servers use files that were put back, among which may be those of a unit. */
export function reloadRestored(servers: readonly ServerState[]): readonly FixStep[] {
  const units = servers.filter(({ server }) => isUnit(server.name));
  const builtIn = servers.filter((one) => !units.includes(one));
  // A unit in front first frees its port, which the server behind it may want again.
  return [
    ...(units.length > 0 ? [command("systemctl", "daemon-reload")] : []),
    ...units.flatMap(({ unit }) => (unit === "" ? [] : command("systemctl", "try-restart", unit))),
    ...builtIn.flatMap(({ unit }) => reloadIfRunning(unit)),
  ];
}

/** The steps that prepare a host, apart from its firewall. */
export function planHost(look: HostLook): readonly InitStep[] {
  return [
    ...look.booleansOff.map((name) => ({
      key: `boolean ${name}`,
      text: `turn on the SELinux boolean ${name}, to reach backends`,
      run: [command("setsebool", "-P", name, "on")],
      undo: [command("setsebool", "-P", name, "off")],
    })),
    ...look.bindSwitchesOff.map((name) => ({
      key: `switch ${name}`,
      text: `set ${name}=1, also in ${NONLOCAL_FILE}`,
      run: [
        { words: ["tee", "-a", NONLOCAL_FILE] as const, input: `${name} = 1\n` },
        command("sysctl", "-w", `${name}=1`),
      ],
      undo: [command("sysctl", "-w", `${name}=0`)],
      files: [NONLOCAL_FILE],
    })),
    ...look.fixes,
    ...look.servers.flatMap((one) =>
      one.statusPage === "fine" ? planReload(one) : planStatusPage(one),
    ),
  ];
}

/** Comes after the cluster has the server, so that one of the two starts it after any reboot. */
export function planBoot(agent: AgentLook, { servers }: HostLook): readonly InitStep[] {
  if (agent.lacksUnit) return [];
  const text = agent.isRunning ? "start lb-agent at boot" : "";
  const disabling = servers
    .flatMap(({ enabledUnits }) => enabledUnits)
    .map((unit) => ({
      key: `unit ${unit}`,
      text: `disable ${unit} at boot, because the cluster starts it; it is not stopped now`,
      run: disable(
        unit,
        servers.some(({ sysvUnits }) => sysvUnits?.includes(unit)),
      ),
      undo: [command("systemctl", "enable", unit)],
    }));
  // A reload of systemd is slow, and the one that follows the disabling serves both changes.
  const run = [
    disabling.length === 0
      ? command("lbctl", "cluster", "enable")
      : command("systemctl", "enable", "--no-reload", "lb-agent.service"),
  ];
  return [...(agent.isDisabled ? [{ text, run }] : []), ...disabling];
}

/** For a unit with a SysV script, a plain `systemctl disable` reloads systemd three times. */
function disable(unit: string, hasScript: boolean): readonly FixStep[] {
  return hasScript
    ? [command("update-rc.d", unit.replace(/\.service$/, ""), "disable")]
    : [command("systemctl", "disable", unit)];
}

/** Explains why `planBoot` leaves the servers enabled. */
export function noteBoot({ lacksUnit }: AgentLook): readonly Note[] {
  const text =
    "lb-agent.service is missing or masked, so the cluster does not start at boot and the " +
    "server's unit stays as it is; install the deb or RPM package, and run lbctl init again";
  return lacksUnit ? [{ text, command: "" }] : [];
}

/** Opens the ports of the cluster. */
export function planFirewall({ closed, knowsService }: HostLook): readonly InitStep[] {
  return planZones(closed, knowsService);
}

/** Changes both configurations of firewalld, because a reload would drop runtime rules. */
export function planZones(
  closed: readonly Omit<ClosedZone, "isByRule">[],
  knowsService: boolean,
): readonly InitStep[] {
  return [...new Set(closed.map(({ zone }) => zone))].map((zone) => {
    const parts = [[], ["--permanent"]].flatMap((when) => {
      const needs = closed.flatMap((one) =>
        one.zone === zone && one.when.length === when.length ? one.needs : [],
      );
      return needs.length === 0 ? [] : [{ when, entries: toEntries(needs, knowsService) }];
    });
    const change = (verb: string): readonly FixStep[] =>
      parts.map(({ when, entries }) =>
        command("firewall-cmd", ...when, `--zone=${zone}`, ...entries.map((one) => verb + one)),
      );
    const names = parts.flatMap(({ entries }) => entries.map((one) => one.replace(/^\w+=/, "")));
    const file = `/etc/firewalld/zones/${zone}.xml`;
    return {
      key: `zone ${zone}`,
      text: `open ${[...new Set(names)].join(", ")} in zone ${zone} of firewalld`,
      run: change("--add-"),
      undo: change("--remove-"),
      files: [file, `${file}.old`],
    };
  });
}

function toEntries(needs: readonly string[], knowsService: boolean): readonly string[] {
  const ours = ["5405/udp", "5406/udp", "igmp"];
  const isOurs = knowsService && needs.includes("5405/udp");
  const entries = needs.map((need) => {
    const service = isOurs && ours.includes(need) ? "lb-cluster" : SERVICES[need];
    if (service !== undefined) return `service=${service}`;
    return `${need.includes("/") ? "port" : "protocol"}=${need}`;
  });
  return [...new Set(entries)];
}

/** The other host gets the files as they are, so this one has to serve the same. */
function planReload({ server, unit, unread }: ServerState): readonly InitStep[] {
  const doubt = isUnit(server.name) ? "; restart it first if a reload does not read that file" : "";
  const text = `reload ${server.name}, which has not read ${unread} yet${doubt}`;
  return unread === ""
    ? []
    : [{ text, run: [command("systemctl", "reload", unit)], awaits: server }];
}

function planStatusPage({ server, pid, unit, statusPage }: ServerState): readonly InitStep[] {
  const { statusFile, parameters } = server;
  const place = new URL(parameters["statusurl"] ?? "").host;
  const step = {
    key: `page ${statusFile}`,
    text: `write ${statusFile}: a status page on ${place}`,
    run: [writeFile(statusFile, renderStatusPage(place, statusFile))],
    files: [statusFile],
  };
  if (pid === 0) return [step];
  const reload =
    unit === "" ? command("kill", "-USR1", String(pid)) : command("systemctl", "reload", unit);
  if (statusPage === "unread") return [{ text: "reload httpd", run: [reload], awaits: server }];
  const again = reloadIfRunning(unit);
  const run = [...step.run, reload];
  return [{ ...step, text: `${step.text}; reload httpd`, run, reload: again, awaits: server }];
}

/** `pem` is "" where the file is as it should be. */
export function planWitnessCa(path: string, pem: string): readonly InitStep[] {
  const run = [writeFile(path, pem)];
  return pem === "" ? [] : [{ key: "witness", text: `write ${path}`, run, files: [path] }];
}

/** The state of lb-agent on this host. */
export interface AgentLook {
  readonly isRunning: boolean;
  /** True on a host with the unit, if that is not enabled. */
  readonly isDisabled: boolean;
  /** True where systemd has no unit that could be enabled, as after an installation with npm. */
  readonly lacksUnit?: boolean;
}

/**
 * Starts the agent. `isAlone`: nothing is configured that the other host could run, so there is no
 * reason to wait for it.
 */
export function planAgent(agent: AgentLook, isAlone: boolean): readonly InitStep[] {
  const text = `start lb-agent${agent.isDisabled ? " now and at boot" : ""}`;
  const run = [command("lbctl", "cluster", "start")];
  return [
    ...(agent.isRunning ? [] : [{ text, run, awaits: "agent" as const }]),
    ...(isAlone ? [{ text: "", run: [command("lbctl", "quorum", "unblock")] }] : []),
  ];
}

/** What one run of `init` adds to the cluster. */
export interface Addition {
  readonly servers: readonly (Pick<ServerRecipe, "id" | "name" | "parameters"> & {
    agent: string;
  })[];
  readonly addresses: readonly AddressRecipe[];
  /** Parameters that name the path of the new addresses. Absent: a plain segment. */
  readonly pathParameters?: Readonly<Record<string, string>>;
  /** Prefix lengths by address, where one was typed or the address is in use already. */
  readonly lengths?: Readonly<Record<string, string>>;
  /** The servers that the addresses need; those of `servers` are needed by `bound` too. */
  readonly needed: readonly string[];
  readonly bound: readonly string[];
  /** The address that the new ones stay with; "": none. */
  readonly leader: string;
}

/** The properties of a new cluster, and the servers. */
export function planServers({ servers }: Addition, cib: Cib | null): readonly InitStep[] {
  const isNew = cib === null || listPrimitives(cib).length === 0;
  const wanted = { "stonith-enabled": "false", "no-quorum-policy": "ignore" };
  const unset = Object.entries(wanted).filter(
    ([name]) => !Object.hasOwn(cib?.properties ?? {}, name),
  );
  const steps: InitStep[] = [];
  if (isNew && unset.length > 0) {
    steps.push({
      text: "allow failover without fencing or quorum",
      run: [command("lbctl", "property", "set", ...toPairs(Object.fromEntries(unset)))],
    });
  }
  for (const { id, name, agent, parameters } of servers.filter(
    (one) => !hasResource(cib, one.id),
  )) {
    const pages = isUnit(name) ? (parameters["pages"]?.split(" ") ?? []) : [];
    const compared = pages.length === 0 ? "" : `, and compare ${nameFirst(pages, PAGES_NAMED)}`;
    const options = ["op", "monitor", "interval=30s", "clone", "interleave=true"];
    steps.push({
      text: `run ${name} on both hosts, as resource ${id}${compared}`,
      run: [command("lbctl", "resource", "create", id, agent, ...toPairs(parameters), ...options)],
    });
  }
  return steps;
}

/** Declares files that belong to this host: they are neither deployed nor reported as drift. */
export function planOwnFiles(files: readonly string[], cib: Cib | null): readonly InitStep[] {
  const known = readProperty(cib?.properties ?? {}, "drift-ignore").match(/\S+/g) ?? [];
  const value = [...new Set([...known, ...files])].join(" ");
  const text = `do not copy files that listen on this host's own address: ${files.join(", ")}`;
  return files.length === 0
    ? []
    : [{ text, run: [command("lbctl", "property", "set", `drift-ignore=${value}`)] }];
}

/** The addresses, each where its servers run, and all on one host. */
export function planAddresses(addition: Addition, cib: Cib | null): readonly InitStep[] {
  const { addresses, needed, bound, leader } = addition;
  const tie = (id: string): readonly FixStep[] => [
    ...needed.flatMap((server) => [...colocate(cib, id, server), ...order(cib, server, id)]),
    ...(leader === "" || leader === id || bound.includes(id) ? [] : colocate(cib, id, leader)),
  ];
  const steps = [
    ...addresses.map(({ id, ip, nic }) => {
      const length = addition.lengths?.[ip] ?? (addressFamily(ip) === 6 ? "128" : "32");
      const create = command(
        "lbctl",
        ...["resource", "create", id, "ocf:heartbeat:IPaddr2"],
        ...toPairs({ ip, nic, cidr_netmask: length, ...addition.pathParameters }),
        ...["meta", "allow-migrate=true", "op", "monitor", "interval=30s"],
      );
      const run = [...(hasResource(cib, id) ? [] : [create]), ...tie(id)];
      return { text: `add the virtual IP ${ip} on ${nic}, as resource ${id}`, run };
    }),
    ...bound.map((id) => ({ text: `keep ${id} where ${needed.join(", ")} runs`, run: tie(id) })),
  ];
  return steps.filter(({ run }) => run.length > 0);
}

function colocate(cib: Cib | null, id: string, other: string): readonly FixStep[] {
  const isThere = cib?.constraints.some(
    (one) => one.kind === "colocation" && one.resource === id && one.withResource === other,
  );
  return isThere ? [] : [command("lbctl", "constraint", "colocation", "add", id, "with", other)];
}

function order(cib: Cib | null, first: string, id: string): readonly FixStep[] {
  const isThere = cib?.constraints.some(
    (one) => one.kind === "order" && one.first === first && one.then === id,
  );
  return isThere ? [] : [command("lbctl", "constraint", "order", first, "then", id)];
}

function hasResource(cib: Cib | null, id: string): boolean {
  return cib !== null && listPrimitives(cib).some((one) => one.id === id);
}

function toPairs(values: NameValues): readonly string[] {
  return Object.entries(values).map(([name, value]) => `${name}=${value}`);
}
