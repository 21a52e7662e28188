/** Looks at this host for an import from keepalived, which must not stop what serves. */
import { readFileSync, realpathSync, statSync } from "node:fs";
import { isIPv6, SocketAddress } from "node:net";
import { networkInterfaces } from "node:os";
import { dirname } from "node:path";
import { type Cib, type Problem, primitivesOf } from "../../agent/core/model/index.ts";
import { isAddressName, OCF_STATUS, SERVERS } from "../../base/index.ts";
import { knownResourceAgents, runCommand, runOperation } from "../local-agents/index.ts";
import { agentOf, type KeepalivedHost } from "./keepalived-reading.ts";
import { badOldConfig } from "./old-cluster.ts";

const MONITOR_MAX_MS = 20_000;
const SCRIPT_MAX_BYTES = 256 * 1024;
const [STICKY, GROUP_WRITES, OTHERS_WRITE] = [0o1000, 0o020, 0o002];

/** An address of the new configuration. `nic`: the interface that has it here; null: none. */
export interface ImportedAddress {
  readonly id: string;
  readonly ip: string;
  /** The id of its group, or its own. */
  readonly whole: string;
  readonly wantedNic: string | undefined;
  readonly nic: string | null;
}

/** A server counts only if the cluster's own monitor finds it working. */
export async function lookAtHost(runFolder: string): Promise<KeepalivedHost> {
  const works = async (type: string): Promise<string[]> => {
    const agent = await knownResourceAgents().find(`ocf:${agentOf(type).provider}:${type}`);
    if (typeof agent === "string") return [];
    const order = { resource: type, parameters: {}, checkLevel: 0, timeoutMs: MONITOR_MAX_MS };
    const call = { agent, order, node: "", runFolder, isFull: false };
    const { status } = await runOperation({ ...call, operation: "monitor" });
    return status === OCF_STATUS.ok ? [type] : [];
  };
  const servers = (await Promise.all(SERVERS.toReversed().map(({ type }) => works(type)))).flat();
  const user = await runCommand("id", ["keepalived_script"], { timeoutMs: MONITOR_MAX_MS });
  const hasScriptUser = user.kind === "exited" && user.status === 0;
  return { servers, hasScriptUser, readScript, isUnsafe };
}

function readScript(path: string): string {
  try {
    const stats = statSync(path);
    const isSmall = stats.isFile() && stats.size <= SCRIPT_MAX_BYTES;
    const text = isSmall ? readFileSync(path, "utf8") : "";
    return text.includes("\0") ? "" : text;
  } catch {
    return "";
  }
}

/** As `enable_script_security` judges the file and each folder above it. */
function isUnsafe(program: string): boolean {
  if (!program.startsWith("/")) return false;
  try {
    for (let path = realpathSync(program); path !== "/"; path = dirname(path)) {
      const stats = statSync(path);
      const others = stats.mode & (stats.gid === 0 ? OTHERS_WRITE : OTHERS_WRITE | GROUP_WRITES);
      const isKept = stats.isDirectory() && (stats.mode & STICKY) !== 0;
      if (stats.uid !== 0 || (others !== 0 && !isKept)) return true;
    }
  } catch {
    // Readiness reports a script that is missing.
  }
  return false;
}

/** The addresses of a configuration in the order of their starts, with their place on this host. */
export function listAddresses(cib: Cib, nics = networkInterfaces()): ImportedAddress[] {
  return cib.resources.flatMap((resource) =>
    primitivesOf(resource).flatMap(({ id, agent, parameters: { ip = "", nic: wantedNic } }) => {
      if (!isAddressName(agent.type)) return [];
      const plain = isIPv6(ip) ? new SocketAddress({ address: ip, family: "ipv6" }).address : ip;
      const [name] =
        Object.entries(nics).find(([, all]) => all?.some(({ address }) => address === plain)) ?? [];
      return [{ id, ip, whole: resource.id, wantedNic, nic: name?.replace(/:.*/, "") ?? null }];
    }),
  );
}

/** The addresses that serve on this host, and that the cluster would stop when it finds them. */
export function findRestarts(addresses: readonly ImportedAddress[]): Problem[] {
  return addresses.flatMap(({ ip, whole, wantedNic, nic }, at) => {
    if (nic === null) return [];
    const refuse = (why: string) => [badOldConfig("address", ip, `would be stopped: ${why}`)];
    if (wantedNic !== undefined && wantedNic !== nic) {
      return refuse(`it serves on ${nic}, not on ${wantedNic}; remove use_vmac from keepalived`);
    }
    const absent = addresses.slice(0, at).find((one) => one.whole === whole && one.nic === null);
    if (absent === undefined) return [];
    return refuse(`${absent.ip} of its group is not on this host; restart keepalived`);
  });
}
