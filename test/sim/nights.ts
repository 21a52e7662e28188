// A night with backups: six pauses of either host of a pair as `lbctl init` makes it. No connection
// may be lost, and each pause is worth two mails at most: one, and one when it is over.

import { PROFILE_TOKEN_MS } from "../../agent/core/model/index.ts";
import { HostMail } from "./days/host-mail.ts";
import { Dice } from "./dice.ts";
import { interruptInSeries, PAUSES } from "./faults/single-faults.ts";
import { WARM } from "./faults/workload.ts";
import { settleGuests } from "./guest-pair.ts";
import { Violation } from "./judge/violation.ts";
import { areInOneRing, type Simulation, type SimulationOptions } from "./simulation.ts";

const MAILS_MAX = 2;
/** A journal passes its events on this often. Real ones are quicker, and merge fewer news. */
const TICK_MS = 20;
/** News that waits goes out within this time. */
const MORNING_MS = 150_000;

/** Returns the number of mails, or throws a `Violation`. */
export function playNight(night: Pick<SimulationOptions, "seed" | "onLine">): number {
  const sim = settleGuests("nothing", WARM, PROFILE_TOKEN_MS.guest, night);
  const mails = openMail(sim);
  let judgedCount = 0;
  const afterEach = (isLast: boolean): void => {
    // What is sent after the last pause counts for that one.
    if (isLast) sim.runMs(MORNING_MS);
    const fresh = mails.slice(judgedCount);
    judgedCount = mails.length;
    if (fresh.length <= MAILS_MAX) return;
    throw new Violation(`one pause causes these mails:\n${fresh.join("\n")}`, sim.timeline.nowMs);
  };
  interruptInSeries(sim, new Dice(night.seed, "night"), { kinds: PAUSES, mostMs: 2500, afterEach });
  return mails.length;
}

/** The mails of both hosts from now on. A host gets its peer's events while they are in contact. */
function openMail(sim: Simulation): readonly string[] {
  const mails: string[] = [];
  const boxes = sim.hosts.map((host) => {
    const mail = new HostMail(host, (news) => {
      mails.push(`${host.name}: ${news.map(({ text }) => text).join("; ")}`);
      sim.write("world", `mail of ${mails.at(-1)}`);
    });
    return { host, mail, toldCounts: new Map<HostMail, number>() };
  });
  sim.onEvent = (node, code, fields) =>
    boxes.find(({ host }) => host.name === node)?.mail.record(code, fields);
  const tick = (): void => {
    sim.timeline.after(TICK_MS, tick);
    const areInContact = areInOneRing(sim) && sim.hosts.every(({ isPaused }) => !isPaused);
    for (const { mail, toldCounts } of boxes.filter(({ host }) => !host.isPaused)) {
      for (const source of areInContact ? boxes.map((one) => one.mail) : [mail]) {
        const events = source.events.slice(toldCounts.get(source) ?? 0);
        toldCounts.set(source, source.events.length);
        if (events.length > 0) mail.take({ kind: "happened", events });
      }
      if (mail.isDue) mail.take({ kind: "timePassed" });
    }
  };
  tick();
  return mails;
}
