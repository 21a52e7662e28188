import { Command, InvalidArgumentError, Option } from "commander";
import type { ServerName } from "../lab/index.ts";
import { NETWORKS, type NetworkName } from "../lab/networks/index.ts";
import { PROTECTIONS, type Protection } from "./protection.ts";
import { DEFAULT_SCENARIOS, NETWORK_SCENARIOS, SCENARIOS } from "./scenarios/index.ts";

const SERVER_NAMES: readonly ServerName[] = ["apache", "nginx", "haproxy"];

/** What the drill was asked to do. */
export interface DrillOptions {
  /** `namespaces`: made for the drill on this machine. `vagrant`: those of the Vagrantfile. */
  readonly hosts: "namespaces" | "vagrant";
  /** Given on the machine `client` of the Vagrantfile: how ssh reaches the hosts from there. */
  readonly sshConfig: string | undefined;
  readonly scenarios: readonly string[];
  readonly runs: number;
  readonly profile: "instant" | "fast" | "lan" | "guest" | "vm" | undefined;
  readonly tokenMs: number | undefined;
  readonly transport: "udp" | "udpu" | undefined;
  /** `ordered`: the guide's, the server follows the address. `warm`: the server runs on both. */
  readonly form: "ordered" | "warm";
  readonly server: ServerName;
  readonly protection: Protection;
  /** Undefined: one plain segment. */
  readonly network: NetworkName | undefined;
  readonly outputFormat: "text" | "json";
  /** How long the scenarios that only watch go on; each has its own default. */
  readonly seconds: number | undefined;
  /** By how much the hosts are slower than this machine: times and limits grow with it. */
  readonly slowness: number;
  readonly secondLink: boolean;
  /** Further addresses that follow the guide's one, as one group. */
  readonly addresses: number;
  readonly keep: boolean;
  /** Remove kept hosts: those of this checkout (null), or the set with this name. */
  readonly clean: string | null | undefined;
}

/** Reads the command line. Mistakes and `--help` are printed and end the process, status 2 or 0. */
export function parseOptions(argv: readonly string[]): DrillOptions {
  const names = Object.keys(SCENARIOS);
  const collect = (name: string, before: string[] | undefined) => {
    if (!names.includes(name)) throw new InvalidArgumentError(`one of: ${names.join(", ")}`);
    return [...(before ?? []), name];
  };
  const command = new Command("npm run drill --")
    .description("makes two hosts and a client, builds a cluster by lbctl, breaks it, measures it")
    .option(
      "--scenario <name>",
      `repeatable; one of ${names.join(", ")} (default: the first ${DEFAULT_SCENARIOS.length})`,
      collect,
    )
    .addOption(
      new Option("--hosts <kind>", "made here for the drill, or those of the Vagrantfile")
        .choices(["namespaces", "vagrant"])
        .default("namespaces"),
    )
    .option(
      "--ssh-config <file>",
      "with --hosts vagrant, on the machine client: reach the hosts by this file, not by vagrant",
    )
    .option("--runs <n>", "runs of each scenario", parseCount, 1)
    .addOption(
      new Option("--profile <name>", "timing").choices(["instant", "fast", "lan", "guest", "vm"]),
    )
    .option("--token <ms>", "token timeout in place of the profile's", parseCount)
    .option("--slowness <n>", "the hosts are so many times slower than this machine", parseCount, 1)
    .addOption(new Option("--transport <name>", "how tokens go").choices(["udp", "udpu"]))
    .addOption(
      new Option("--form <name>", "the server runs on both hosts, or follows the address")
        .choices(["warm", "ordered"])
        .default("warm"),
    )
    .addOption(
      new Option("--server <name>", "what serves").choices([...SERVER_NAMES]).default("apache"),
    )
    .addOption(
      new Option("--with <protection>", "what decides in a full cut: IPMI, or an etcd").choices(
        PROTECTIONS,
      ),
    )
    .addOption(
      new Option("--network <kind>", "no shared segment; has a witness unless --with is given")
        .choices(NETWORKS)
        .conflicts(["keep", "secondLink", "addresses", "transport"]),
    )
    .addOption(
      new Option("--output-format <format>", "json: one object a scenario, one a line")
        .choices(["text", "json"])
        .default("text"),
    )
    .option("--seconds <n>", "length of cpu-load, idle-cost and load-cost", parseCount)
    .option("--second-link", "gives the hosts a second link eth1, used by the cluster too")
    .option(
      "--addresses <n>",
      "so many more addresses, as a group, each pinged by the client",
      parseCount,
    )
    .option("--keep", "leaves the hosts running and says how to use them")
    .option(
      "--clean [name]",
      "removes what --keep or a killed drill of this checkout left, or the hosts with this name",
    )
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
  command.parse(argv, { from: "user" });
  const options = fromParsed(command.opts());
  const refused = refusedOnVagrant(options) ?? refusedWithProtection(options);
  if (refused !== undefined) command.error(`error: ${refused}`);
  return options;
}

/** What cannot be asked for with hosts of the Vagrantfile, which the drill did not make. */
function refusedOnVagrant(options: DrillOptions): string | undefined {
  if (options.hosts !== "vagrant") {
    return options.sshConfig === undefined ? undefined : "--ssh-config: only with --hosts vagrant";
  }
  const { server, secondLink, protection, keep, clean } = options;
  if (server !== "apache") return `--server ${server}: hosts of the Vagrantfile have httpd alone`;
  if (options.network) return "--network: only for hosts that the drill makes";
  if (secondLink) return "--second-link: hosts of the Vagrantfile have one link";
  if (protection !== "nothing") return `--with ${protection}: only for hosts that the drill makes`;
  if (keep) return "--keep: hosts of the Vagrantfile stay anyhow";
  if (clean !== undefined)
    return "--clean: hosts of the Vagrantfile are removed by vagrant destroy";
  return undefined;
}

function refusedWithProtection({ protection, keep }: DrillOptions): string | undefined {
  if (protection === "nothing" || !keep) return undefined;
  return `--keep: the devices of --with ${protection} end with the drill`;
}

function fromParsed(found: Record<string, unknown>): DrillOptions {
  const scenarios = Array.isArray(found["scenario"]) ? found["scenario"].map(String) : [];
  const { runs, seconds, profile, transport, addresses, token, slowness } = found;
  const network = NETWORKS.find((name) => name === found["network"]);
  const usual = network === undefined ? DEFAULT_SCENARIOS : NETWORK_SCENARIOS[network];
  return {
    network,
    hosts: found["hosts"] === "vagrant" ? "vagrant" : "namespaces",
    sshConfig: typeof found["sshConfig"] === "string" ? found["sshConfig"] : undefined,
    scenarios: scenarios.length > 0 ? scenarios : usual,
    runs: typeof runs === "number" ? runs : 1,
    profile: (["instant", "fast", "lan", "guest", "vm"] as const).find((name) => name === profile),
    tokenMs: typeof token === "number" ? token : undefined,
    slowness: typeof slowness === "number" ? slowness : 1,
    transport: transport === "udp" || transport === "udpu" ? transport : undefined,
    server: SERVER_NAMES.find((name) => name === found["server"]) ?? "apache",
    protection:
      PROTECTIONS.find((name) => name === found["with"]) ?? (network ? "witness" : "nothing"),
    form: found["form"] === "ordered" ? "ordered" : "warm",
    outputFormat: found["outputFormat"] === "json" ? "json" : "text",
    seconds: typeof seconds === "number" ? seconds : undefined,
    secondLink: found["secondLink"] === true,
    addresses: typeof addresses === "number" ? addresses : 0,
    keep: found["keep"] === true,
    clean: cleanOf(found["clean"]),
  };
}

function cleanOf(found: unknown): string | null | undefined {
  if (typeof found === "string") return found;
  return found === true ? null : undefined;
}

function parseCount(text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new InvalidArgumentError("a whole number from 1");
  return Number(text);
}
