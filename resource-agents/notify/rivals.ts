/**
 * Finds out when scripts that ran elsewhere have undone this host's MASTER call: those of the other
 * host in a split brain, and those of a keepalived that is stopped after an import.
 *
 * Each host publishes `STATE CALL` as a node attribute. CALL identifies its last change to MASTER.
 */
import { listFolder, readLink, readText } from "../../linux/host-checks/index.ts";

const NEVER = "0";

export class Rivals {
  #ownCall = NEVER;
  /** The peer's last call that came before ours. */
  #peerCall: string | undefined;
  #keepalived: readonly string[];
  #hasKeepalivedEnded = false;

  constructor(keepalived = listFolder("/proc").filter(isKeepalived)) {
    this.#keepalived = keepalived;
  }

  /** Notes a change to MASTER. A repeated call is none, or the hosts would take turns. */
  noteMaster(call: string): void {
    this.#ownCall = call;
  }

  attributeFor(state: string): string {
    return `${state} ${this.#ownCall}`;
  }

  /** Call it at each monitor. True: the scripts of a host that stays MASTER have to run again. */
  isOvertaken(staysMaster: boolean, peerAttribute: string | undefined): boolean {
    const [peerState, peerCall = this.#peerCall] = peerAttribute?.split(" ") ?? [];
    // Until one of two owners has given way, it is open which one stays.
    const isOpen = staysMaster && peerState === "MASTER";
    const isNew =
      !isOpen &&
      this.#peerCall !== undefined &&
      ![NEVER, this.#peerCall].includes(peerCall ?? NEVER);
    if (!isOpen) this.#peerCall = peerCall;
    // One monitor later, because keepalived does not wait for its last scripts.
    const hasEnded = this.#hasKeepalivedEnded;
    const left = this.#keepalived.filter(isKeepalived);
    this.#hasKeepalivedEnded = left.length === 0 && this.#keepalived.length > 0;
    this.#keepalived = left;
    return staysMaster && (isNew || hasEnded);
  }
}

/** A keepalived in a container has another network, and one that has exited has none. */
function isKeepalived(pid: string): boolean {
  return (
    readText(`/proc/${pid}/comm`) === "keepalived\n" &&
    readLink(`/proc/${pid}/ns/net`) === readLink("/proc/self/ns/net")
  );
}
