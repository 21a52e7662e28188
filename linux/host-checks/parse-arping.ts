/** Reads what `arping` of iputils has heard. */

/** A packet that a host has sent from an address that was asked for. */
export interface HeardArp {
  readonly ip: string;
  /** In lower case. */
  readonly mac: string;
  /** False: a request, such as an announcement. It ends `arping -D` or `-f` as a reply does. */
  readonly isReply: boolean;
}

const HEARD = /^\w+ (reply|request) from (\S+) \[([0-9A-Fa-f:]+)\]/gm;

/** The packets in its output, in the order in which they came. */
export function parseArping(text: string): readonly HeardArp[] {
  return [...text.matchAll(HEARD)].map(([, kind, ip = "", mac = ""]) => ({
    ip,
    mac: mac.toLowerCase(),
    isReply: kind === "reply",
  }));
}
