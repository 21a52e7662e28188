/** Signs in the kernel's statistics that clients may be shut out. Each starts a closer look. */
import { readKernelFile } from "./kernel-file.ts";

/** Drops in a second that are a sign, if they are also several times the usual number. */
const DROPS_LEAST = 2;
/** Connections that have to stay away before that is a sign. */
const MISSING_LEAST = 6;
const SIGN_GAP_SEC = 60;
/** Few clients need some seconds to show that they are dropped. */
const SIGN_LASTS_SEC = 4;

/**
 * Notices when this host begins to drop packets that are meant for it. A firewall that faces the
 * internet drops some all day, so a number that is not a record is a sign only once a minute.
 */
export class DropSigns {
  #dropped: number | null = null;
  #usual = 0;
  #peak = 0;
  #secondsSinceSign = SIGN_GAP_SEC;

  /** Takes `dropped` of `readTraffic`, once a second. True while a closer look is worthwhile. */
  look(dropped: number): boolean {
    const fresh = Math.max(0, dropped - (this.#dropped ?? dropped));
    const isJump = fresh > 3 * this.#usual && this.#secondsSinceSign >= SIGN_GAP_SEC;
    const isSign = fresh >= DROPS_LEAST && (isJump || fresh > 2 * this.#peak);
    this.#secondsSinceSign = isSign ? 0 : this.#secondsSinceSign + 1;
    this.#dropped = dropped;
    this.#usual += (fresh - this.#usual) / 30;
    this.#peak = Math.max(fresh, this.#peak * 0.995);
    return fresh > 0 && this.#secondsSinceSign < SIGN_LASTS_SEC;
  }
}

/**
 * Notices when connections that came steadily stay away. No statistic counts an answer that a rule
 * drops on its way out. Clients also pause by themselves, so this is a sign only once a minute.
 */
export class LullSigns {
  #accepted: number | null = null;
  #usual = 0;
  #missing = 0;
  #secondsSinceSign = SIGN_GAP_SEC;

  /** Takes `accepted` of `readTraffic`, once a second. True while a closer look is worthwhile. */
  look(accepted: number): boolean {
    const fresh = Math.max(0, accepted - (this.#accepted ?? accepted));
    // The watch makes up to one connection a second itself.
    const isLull = this.#usual >= 2 && fresh <= Math.max(1, this.#usual / 4);
    this.#missing = isLull ? this.#missing + this.#usual - fresh : 0;
    const isSign = this.#missing >= MISSING_LEAST && this.#secondsSinceSign >= SIGN_GAP_SEC;
    this.#secondsSinceSign = isSign ? 0 : this.#secondsSinceSign + 1;
    this.#accepted = accepted;
    this.#usual += (fresh - this.#usual) / (isLull ? SIGN_GAP_SEC : 4);
    return this.#secondsSinceSign < SIGN_LASTS_SEC / 2;
  }
}

/** Counts since the boot. */
export interface Traffic {
  /** Packets that were received and then neither delivered nor forwarded, or had no route. */
  readonly dropped: number;
  /** Connections to this host whose handshake was completed. */
  readonly accepted: number;
}

export function readTraffic(hasIpv6: boolean): Traffic {
  const six = hasIpv6 ? readKernelFile("/proc/net/snmp6") : "";
  return parseTraffic(readKernelFile("/proc/net/snmp"), six);
}

/** Takes the texts of /proc/net/snmp and /proc/net/snmp6. */
export function parseTraffic(snmp: string, snmp6: string): Traffic {
  const lines = snmp.split("\n");
  const tableOf = (title: string) => {
    const at = lines.findIndex((line) => line.startsWith(title));
    const [names = [], values = []] = lines.slice(at, at + 2).map((line) => line.split(" "));
    return (name: string): number => Number(values[names.indexOf(name)] ?? 0);
  };
  const four = tableOf("Ip:");
  const six = (name: string): number =>
    snmp6 === "" ? 0 : Number(new RegExp(`Ip6${name}\\s+(\\d+)`).exec(snmp6)?.[1] ?? 0);
  const lost = (of: typeof four): number => of("InReceives") - of("InDelivers") + of("OutNoRoutes");
  const dropped = lost(four) - four("ForwDatagrams") + lost(six);
  return { dropped, accepted: tableOf("Tcp:")("PassiveOpens") };
}
