/** Asks by `arping` who has an address, and in the same second who has the others. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { AddressRequest, ResourceAgentContext } from "../contract.ts";

/** arping ends by itself after a second, in which all that have the address answer. */
const ARPING_MAX_MS = 3000;
/** Addresses for one shell: what their arpings write fits into the output that is kept. */
const SHELL_ADDRESSES_MAX = 100;
/**
 * Runs arping for each address: $1 is the interface, $2 its option or nothing. A fork holds up the
 * agent for milliseconds, and one for each of 200 addresses would cost it their leases.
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

/** Addresses that one command asks for, and all that it writes. */
interface Batch {
  readonly places: [Asked, ...Asked[]];
  readonly written: Promise<string | null>;
}

/** Batches that have not begun: they take more addresses until this turn of the loop is over. */
const gathering = new Set<Batch>();

/**
 * The hardware addresses of all that answer by ARP, this host's other interfaces too; null: there
 * is no arping. Addresses that are asked for at the same time share a command.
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

/** All that the arpings have written; null: there is none. */
async function arping(
  context: ResourceAgentContext,
  places: Batch["places"],
): Promise<string | null> {
  const [{ ip, nic, isHeld }] = places;
  // An owner of the address answers no question that comes from the same address.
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
