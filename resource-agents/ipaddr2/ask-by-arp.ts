/** Asks by `arping` who has an address, and in the same second who has the others. */
import type { AddressRequest, AgentContext } from "../contract.ts";

/** arping ends by itself after a second, in which all that have the address answer. */
const ARPING_MAX_MS = 3000;
/** Addresses that are looked at one after the other are asked for together, with the first. */
const TOGETHER_MS = 5000;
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

interface Question {
  readonly place: Asked;
  readonly askedAt: number;
  /** Null once it was used: each answer serves one look. */
  answer: Promise<readonly string[] | null> | null;
}

/** The latest question for each address. */
const questions = new Map<string, Question>();

/**
 * The hardware addresses of all that answer by ARP, this host's other interfaces too; null: there
 * is no arping. `now` is of `performance.now()`.
 */
export async function askTogether(
  context: AgentContext,
  place: Asked,
  now = performance.now(),
): Promise<readonly string[] | null> {
  const known = questions.get(keyOf(place));
  // A host that has the address hears less: its answers do not count once it has let go.
  const hasMoved = known !== undefined && known.place.isHeld !== place.isHeld;
  if (known?.answer == null || hasMoved || now - known.askedAt > TOGETHER_MS) {
    const others = takeDue(place, now).map((other) =>
      // Addresses move together, mostly: one that has stayed is asked for again by itself.
      hasMoved ? { ...other, isHeld: place.isHeld } : other,
    );
    for (const places of inBatches([place, ...others])) ask(context, places, now);
  }
  const question = questions.get(keyOf(place));
  const answer = question?.answer ?? null;
  if (question !== undefined) question.answer = null;
  return answer;
}

/** The other addresses that were asked for a while ago, as far as they are still looked at. */
function takeDue(place: Asked, now: number): Asked[] {
  const due: Asked[] = [];
  for (const [key, question] of questions) {
    if (key === keyOf(place) || now - question.askedAt <= TOGETHER_MS) continue;
    // An answer that served no look: the address has moved, or its resource is gone.
    if (question.answer !== null) questions.delete(key);
    else due.push(question.place);
  }
  return due;
}

/** Addresses that one command can ask for. */
type Batch = [Asked, ...Asked[]];

function inBatches(places: readonly Asked[]): readonly Batch[] {
  const batches: Batch[] = [];
  for (const place of places) {
    const open = batches.findLast(
      ([{ nic, isHeld }]) => nic === place.nic && isHeld === place.isHeld,
    );
    if (open !== undefined && open.length < SHELL_ADDRESSES_MAX) open.push(place);
    else batches.push([place]);
  }
  return batches;
}

function ask(context: AgentContext, places: Batch, askedAt: number): void {
  const written = arping(context, places);
  for (const place of places) {
    const answer = written.then((text) => (text === null ? null : macsIn(text, place.ip)));
    questions.set(keyOf(place), { place, askedAt, answer });
  }
}

function keyOf({ ip, nic }: Asked): string {
  return `${nic} ${ip}`;
}

/** All that the arpings have written; null: there is none. */
async function arping(context: AgentContext, places: Batch): Promise<string | null> {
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
