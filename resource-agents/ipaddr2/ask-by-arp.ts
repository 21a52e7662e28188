/** Finds the owners of addresses by `arping`, many addresses in the same second. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { AddressRequest, ResourceAgentContext } from "../contract.ts";

/** arping ends by itself after a second, which is enough for all owners to answer. */
const ARPING_MAX_MS = 3000;
/** Limit of addresses for one shell, so that their output fits into the part that is kept. */
const SHELL_ADDRESSES_MAX = 100;
/**
 * Runs arping for each address: $1 is the interface, $2 its option or nothing. A fork holds up the
 * agent for milliseconds, and one for each of 200 addresses would let their leases expire.
 */
const ARPING_EACH =
  "command -v arping >/dev/null || exit 127; nic=$1 option=$2; shift 2; " +
  'for ip; do arping $option -c 1 -I "$nic" "$ip" & done; wait';
const NOT_FOUND = 127;
const ANSWER = /^\w+ reply from (\S+) \[([0-9a-f:]+)\]/gim;

/** The address that is asked for. `isHeld`: this host has it, too. */
interface Asked extends Pick<AddressRequest, "ip" | "nic"> {
  readonly isHeld: boolean;
}

/** Addresses that one command asks for, and its output. */
interface Batch {
  readonly places: [Asked, ...Asked[]];
  readonly written: Promise<string | null>;
}

/** Batches that have not begun: they take more addresses until this turn of the loop is over. */
const gathering = new Set<Batch>();

/**
 * The hardware addresses of all hosts that answer by ARP, this host's other interfaces included.
 * Null: arping is not installed. Addresses that are asked for at the same time share a command.
 */
export async function askTogether(
  context: ResourceAgentContext,
  place: Asked,
): Promise<readonly string[] | null> {
  const open = [...gathering].find(({ places }) => {
    const [{ nic, isHeld }] = places;
    return nic === place.nic && isHeld === place.isHeld && places.length < SHELL_ADDRESSES_MAX;
  });
  open?.places.push(place);
  const written = await (open ?? beginBatch(context, place)).written;
  return written === null ? null : macsIn(written, place.ip);
}

function beginBatch(context: ResourceAgentContext, first: Asked): Batch {
  const batch: Batch = {
    places: [first],
    written: nextTurn().then(() => {
      gathering.delete(batch);
      return arping(context, batch.places);
    }),
  };
  gathering.add(batch);
  return batch;
}

/** The output of all the arpings; null: arping is not installed. */
async function arping(
  context: ResourceAgentContext,
  places: Batch["places"],
): Promise<string | null> {
  const [{ ip, nic, isHeld }] = places;
  // An owner ignores requests that come from its own address; -D sends them from 0.0.0.0.
  const option = isHeld ? ["-D"] : [];
  const [program, ...args] =
    places.length === 1
      ? ["arping", ...option, "-c", "1", "-I", nic, ip]
      : ["sh", "-c", ARPING_EACH, "sh", nic, option.join(""), ...places.map((each) => each.ip)];
  const result = await context.run(program, args, { timeoutMs: ARPING_MAX_MS });
  const isMissing = result.kind === "exited" && result.status === NOT_FOUND;
  return result.kind === "notSpawned" || isMissing ? null : result.stdout;
}

function macsIn(written: string, ip: string): readonly string[] {
  const answers = [...written.matchAll(ANSWER)].filter(([, from]) => from === ip);
  return [...new Set(answers.map(([, , mac = ""]) => mac.toLowerCase()))];
}
