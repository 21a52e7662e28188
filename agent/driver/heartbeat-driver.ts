/**
 * The heartbeat process: the ring and the leases of one node, as two pure machines on one timer.
 * `lb-heartbeat` gives them sockets, `ip` and pipes; the simulator gives them simulated ones.
 */
import {
  assertNever,
  earlier,
  type Instant,
  NO_PEAK,
  notePeak,
  readPeak,
} from "../../base/index.ts";
import {
  AHEAD_REQUEST_ID,
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardSettings,
  guardDeadline,
  hasOverdueLease,
  initialGuard,
  leaseMarginMs,
  recordOf,
  refuseTask,
  stepGuard,
} from "../core/guard/index.ts";
import {
  initialMembership,
  type Membership,
  type MembershipEffect,
  type MembershipEvent,
  type MembershipSettings,
  measureToken,
  nextDeadline,
  nextJudgement,
  stepMembership,
  timeoutInForceMs,
  tokenOverdueAt,
  viewEcho,
  viewHoldingBack,
  viewPeer,
  yieldsAddresses,
} from "../core/membership/index.ts";
import {
  type AddressPlace,
  type HeartbeatCommand,
  type HeartbeatMeasures,
  type HeartbeatReport,
  type LeaseRequest,
  type OwnershipRecord,
  type ProbeAnswer,
  type Token,
  wasEvicted,
} from "../core/model/index.ts";
import type { AheadLink, HoldNotices, KernelAddresses, Watchdog } from "../ports/index.ts";

/** The process's ports to the outside world. */
export interface HeartbeatPorts {
  readonly now: () => Instant;
  /** Calls `wake` once at this instant; replaces what was set before. Null: no call. */
  readonly wakeAt: (at: Instant | null) => void;
  /** Converts a time on the host's monotonic clock to the clock of this process. */
  readonly instantOf: (hostMonotonicMs: number) => Instant;
  /** Calls back once all pending input of pipes and sockets has been read. */
  readonly afterInput: (then: () => void) => void;
  readonly sendToken: (token: Token) => void;
  /** Sends a sealed message of the agent on the port of the tokens. */
  readonly relay: (link: number, sealed: string) => void;
  readonly noteRefused: (cause: "stale" | "malformed") => void;
  readonly report: (report: HeartbeatReport) => void;
  readonly placeOf: (ip: string, nic: string) => AddressPlace;
  readonly kernel: KernelAddresses;
  readonly notices: HoldNotices;
  /** Each of its probes ends in one call of `noteProbed`. */
  readonly link: AheadLink;
  readonly watchdog: Watchdog;
  /** Called when the guard begins or ends to run without a working agent. */
  readonly noteAgent: (agent: "working" | "hung" | "ended") => void;
  /** The ownership record: what the previous guard has left, and where this one stores its own. */
  readonly record: {
    readonly found: OwnershipRecord | null;
    /** Called when it may have changed. `read` is for the port to call, once for many changes. */
    readonly store: (read: () => OwnershipRecord) => void;
    /** Afterwards the stored record is the latest one, or there is none. */
    readonly flush: () => void;
  };
  /** Called when the farewell begins. The process must end even if the farewell cannot be sent. */
  readonly beginFarewell: () => void;
  /** The last farewell was sent. */
  readonly finish: () => void;
}

export type HeartbeatSettings = MembershipSettings & GuardSettings;

type LeaseCommand = HeartbeatCommand & { readonly kind: "holdLease" | "releaseLease" };

type Posted =
  | { readonly to: "membership"; readonly event: MembershipEvent }
  | { readonly to: "guard"; readonly event: GuardEvent };

function isEviction(effect: MembershipEffect): boolean {
  if (effect.kind !== "report" || effect.report.kind !== "ringChanged") return false;
  return wasEvicted(effect.report);
}

/** Addresses that stay for the next guard remain on record as they were before the farewell. */
function changesRecord(before: Guard, after: Guard): boolean {
  if (after.isLeaving) return (after.farewell ?? before.farewell)?.keepsAddresses === false;
  return (
    before.holdings !== after.holdings ||
    before.fallback !== after.fallback ||
    before.gate.granted !== after.gate.granted ||
    before.unmanaged !== after.unmanaged ||
    before.owning !== after.owning
  );
}

/** The running process. */
export class HeartbeatDriver {
  readonly #ports: HeartbeatPorts;
  readonly #queue: Posted[] = [];
  readonly #leaseCommands: LeaseCommand[] = [];
  #membership: Membership;
  #guard: Guard;
  #isStepping = false;
  /** All tokens are dropped until this instant, for a drill. */
  #mutedUntil: Instant = 0;
  #wakesAt: Instant | null = null;
  #delays = NO_PEAK;
  #roundTrips = NO_PEAK;
  #tokensLost = 0;
  #pauses = 0;

  /** Reports the first ring at once; its first tokens are due at once. */
  constructor(settings: HeartbeatSettings, ports: HeartbeatPorts) {
    this.#ports = ports;
    const { state, effects } = initialMembership(settings, ports.now());
    this.#membership = state;
    this.#guard = initialGuard(settings, ports.now());
    const record = ports.record.found;
    if (record !== null) this.#stepGuard({ kind: "recordFound", record });
    for (const effect of effects) this.#performMembership(effect);
    this.#arm();
  }

  get membership(): Membership {
    return this.#membership;
  }

  get guard(): Guard {
    return this.#guard;
  }

  measures(): HeartbeatMeasures {
    const now = this.#ports.now();
    const marginMs = leaseMarginMs(this.#guard, now);
    return {
      tokensLost: this.#tokensLost,
      roundTripMs: readPeak(this.#roundTrips, now),
      delayMs: readPeak(this.#delays, now),
      pauses: this.#pauses,
      ...(marginMs === null ? {} : { leaseMarginMs: marginMs }),
    };
  }

  /** Takes an authenticated token from another process. */
  receive(token: Token): void {
    if (this.#isMuted()) return;
    const now = this.#ports.now();
    const { lostCount, roundTripMs } = measureToken(this.#membership, token, now);
    this.#tokensLost += lostCount;
    if (roundTripMs !== null) this.#roundTrips = notePeak(this.#roundTrips, roundTripMs, now);
    this.#post({ to: "membership", event: { kind: "tokenReceived", token } });
  }

  /** A probe has ended. A token that is still unread may show that the peer is alive. */
  noteProbed(probeId: number, answers: readonly ProbeAnswer[]): void {
    const event = { kind: "addressesProbed", probeId, answers } as const;
    const to = probeId < 0 ? "guard" : "membership";
    this.#ports.afterInput(() => this.#post({ to, event }));
  }

  /** The timer has run out. */
  wake(): void {
    const now = this.#ports.now();
    this.#delays = notePeak(this.#delays, Math.max(0, now - (this.#wakesAt ?? now)), now);
    const judgementAt = nextJudgement(this.#membership);
    // A late timer runs before the sockets are read. They are read before any judgement, or a
    // process that was held up would lose a peer whose tokens have arrived.
    if (judgementAt === null || now < judgementAt) this.#passTime();
    else this.#ports.afterInput(() => this.#passTime());
  }

  /** The agent is gone, somebody ends this process alone, or the next guard needs its ports. */
  end(how: "inputEnded" | "terminated" | "replaced"): void {
    this.#postToGuard({ kind: how });
  }

  /** All ports of this host's servers have closed, or one is open again. */
  noteServer(isDown: boolean): void {
    this.#postToGuard({ kind: "serverChanged", isDown });
  }

  perform(command: Exclude<HeartbeatCommand, { readonly kind: "serverPorts" }>): void {
    switch (command.kind) {
      case "configure":
        this.#ports.report({
          kind: "warning",
          text: "configured twice: the second time is ignored",
        });
        break;
      case "alive":
        this.#postToGuard({ kind: "agentAnswered", ping: command.ping });
        break;
      case "advertise":
        this.#post({ to: "membership", event: { ...command, kind: "factsAdvertised" } });
        break;
      case "peerSilent":
        // A token that is still unread may show that the peer is alive.
        this.#ports.afterInput(() => this.#post({ to: "membership", event: command }));
        break;
      case "takeoverPrepared":
        this.#post({ to: "membership", event: command });
        break;
      case "holdLease":
      case "releaseLease":
        // After a stall the pipe is read first, but the sockets may hold news that matters.
        if (this.#leaseCommands.push(command) === 1)
          this.#ports.afterInput(() => this.#performLeases());
        break;
      case "keepAddresses": {
        const addresses = command.ips.map((ip) => this.#ports.placeOf(ip, "").address);
        this.#postToGuard({ kind: "unmanagedChanged", addresses });
        break;
      }
      case "keepOnTerms":
        this.#postToGuard({ kind: "termsReceived", terms: command.terms });
        break;
      case "grantRight": {
        const { grant, writtenAtMs } = command;
        const at =
          writtenAtMs === undefined ? this.#ports.now() : this.#ports.instantOf(writtenAtMs);
        this.#postToGuard({ kind: "granted", grant, at });
        break;
      }
      case "viewOwners": {
        const spell = (ips: readonly string[] = []) =>
          ips.map((ip) => this.#ports.placeOf(ip, "").address);
        const { handed, doubted, yielded } = command.view;
        const spelt = { handed: spell(handed), doubted: spell(doubted), yielded: spell(yielded) };
        this.#postToGuard({ kind: "ownersViewed", view: { ...command.view, ...spelt } });
        break;
      }
      case "watchdog":
        this.#postToGuard({ kind: "feedingChanged", feeding: command.feeding });
        break;
      case "muteTokens":
        this.#mutedUntil = this.#ports.now() + command.forMs;
        break;
      case "relay":
        this.#ports.relay(command.link, command.sealed);
        break;
      case "leave":
        this.#postToGuard({ kind: "leaveRequested", isUnbound: command.isUnbound === true });
        break;
      case "leaveHolding":
        this.#postToGuard({ kind: "restartFollows", holdForSec: command.holdForSec });
        break;
      default:
        assertNever(command);
    }
  }

  /** The requests of a group come together, and share one look at the time and the deadlines. */
  #performLeases(): void {
    const commands = this.#leaseCommands.splice(0);
    if (commands.some(({ kind }) => kind === "holdLease")) this.#passTime();
    for (const one of commands) this.#queue.push({ to: "guard", event: this.#eventOf(one) });
    this.#stepAll();
  }

  #eventOf(command: LeaseCommand): GuardEvent {
    const { requestId } = command;
    if (command.kind === "releaseLease") {
      return {
        kind: "releaseRequested",
        requestId,
        place: this.#ports.placeOf(command.ip, command.nic),
      };
    }
    const { request, ring: requestedIn, writtenAtMs } = command;
    const place = this.#ports.placeOf(request.ip, request.nic);
    const requestedAt = this.#ports.instantOf(writtenAtMs);
    return { kind: "leaseRequested", requestId, place, request, requestedIn, requestedAt };
  }

  #requestAhead(request: LeaseRequest): void {
    const place = this.#ports.placeOf(request.ip, request.nic);
    const origin = { requestedIn: this.#membership.ring, requestedAt: this.#ports.now() };
    this.#postToGuard({
      kind: "leaseRequested",
      requestId: AHEAD_REQUEST_ID,
      place,
      request,
      ...origin,
    });
  }

  #isMuted(): boolean {
    return this.#mutedUntil !== 0 && this.#ports.now() < this.#mutedUntil;
  }

  #passTime(): void {
    this.#post({ to: "membership", event: { kind: "timePassed" } });
  }

  #postToGuard(event: GuardEvent): void {
    this.#post({ to: "guard", event });
  }

  #post(posted: Posted): void {
    this.#queue.push(posted);
    this.#stepAll();
  }

  #stepAll(): void {
    if (this.#isStepping) return;
    this.#isStepping = true;
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      if (next.to === "guard") this.#stepGuard(next.event);
      else this.#stepMembership(next.event);
    }
    this.#isStepping = false;
    this.#arm();
  }

  #stepMembership(event: MembershipEvent): void {
    const { state, effects } = stepMembership(this.#membership, event, this.#ports.now());
    this.#membership = state;
    for (const effect of effects) this.#performMembership(effect);
    const { settings, gate } = this.#guard;
    const echo = settings.hasWitness ? viewEcho(state, gate.echo) : null;
    if (echo !== null && echo !== gate.echo) this.#stepGuard({ kind: "echoed", echo });
    const { ring } = state;
    const hasGivenWay = yieldsAddresses(state, this.#ports.now());
    if (ring !== this.#guard.ring || hasGivenWay !== this.#guard.hasGivenWay) {
      this.#stepGuard({
        kind: "ringChanged",
        ring,
        hasGivenWay,
        isEvicted: effects.some(isEviction),
        unwellPeerHolds:
          state.lastToken?.facts.state === "unwell" ? state.lastToken.facts.holds : null,
        peerOnlyHolds: state.lastToken?.isClaim === false ? state.lastToken.facts.holds : [],
      });
    }
    const isPeerHeard = state.memberIds.length > 1 && !state.isSuspected;
    if (isPeerHeard !== this.#guard.isPeerHeard) {
      this.#stepGuard({ kind: "hearingChanged", isPeerHeard });
    }
    const isWaitExtended = timeoutInForceMs(state) > settings.tokenTimeoutMs;
    if (isWaitExtended !== this.#guard.isWaitExtended) {
      this.#stepGuard({ kind: "waitChanged", isWaitExtended });
    }
    const isPeerLate = this.#ports.now() >= (tokenOverdueAt(state) ?? 0);
    if (isPeerLate !== this.#guard.owning.isPeerLate) {
      this.#stepGuard({ kind: "latenessChanged", isPeerLate });
    }
    const peer = viewPeer(state, this.#guard.fallback.peer, this.#ports.now());
    if (peer !== this.#guard.fallback.peer) this.#stepGuard({ kind: "peerChanged", peer });
    const holdingBack = hasOverdueLease(this.#guard) ? viewHoldingBack(state) : null;
    if (holdingBack !== null) this.#stepGuard({ kind: "peerHoldsBack", ...holdingBack });
    // Work that may be a little late is done in a wake-up that happens anyway.
    this.#stepGuard({ kind: "timePassed" });
  }

  #stepGuard(event: GuardEvent): void {
    const { state, effects } = stepGuard(this.#guard, event, this.#ports.now());
    if (changesRecord(this.#guard, state)) this.#ports.record.store(() => recordOf(state));
    const { mode } = state.fallback;
    if (mode !== this.#guard.fallback.mode) {
      this.#ports.noteAgent(
        mode.name === "attended" ? "working" : mode.hasEnded ? "ended" : "hung",
      );
    }
    this.#guard = state;
    for (const effect of effects) this.#performGuard(effect);
  }

  #performMembership(effect: MembershipEffect): void {
    switch (effect.kind) {
      case "sendToken":
        if (!this.#isMuted()) this.#ports.sendToken(effect.token);
        break;
      case "report":
        this.#report(effect.report);
        break;
      case "tokenRefused":
        this.#ports.noteRefused(effect.cause);
        break;
      case "probeAddresses":
        this.#ports.link.probe(effect);
        break;
      case "holdAhead":
        for (const request of effect.requests) this.#requestAhead(request);
        break;
      case "aheadEnded":
        this.#postToGuard(effect);
        break;
      case "finished":
        this.#ports.finish();
        break;
      default:
        assertNever(effect);
    }
  }

  #performGuard(effect: GuardEffect): void {
    switch (effect.kind) {
      case "runKernelTask":
        this.#runKernelTask(effect);
        break;
      case "report":
        this.#report(effect.report);
        break;
      case "exchangeNotices": {
        const queriedAt = this.#ports.now();
        this.#ports.notices.say(effect.send);
        this.#ports.notices.listen(effect.listenFor, (heard) =>
          this.#postToGuard({ kind: "noticesHeard", heard, queriedAt }),
        );
        break;
      }
      case "stopNotices":
        this.#ports.notices.stop();
        break;
      case "probeAddresses":
        this.#ports.link.probe(effect);
        break;
      case "announce":
        this.#ports.link.announce(effect.request);
        break;
      case "feedWatchdog":
        this.#ports.watchdog.feed();
        break;
      case "starveWatchdog":
        this.#ports.watchdog.starve();
        break;
      case "stopWatchdog":
        this.#ports.watchdog.stop();
        break;
      case "readAll":
        this.#ports.afterInput(() => this.#postToGuard({ kind: "allRead" }));
        break;
      case "agentUnwell":
      case "agentWell":
      case "guardFactsChanged":
        this.#post({ to: "membership", event: effect });
        break;
      case "leave":
        this.#ports.beginFarewell();
        this.#post({ to: "membership", event: effect });
        break;
      default:
        assertNever(effect);
    }
  }

  #report(report: HeartbeatReport): void {
    if (report.kind === "paused") this.#pauses += 1;
    if (report.kind === "rightRecorded") this.#ports.record.flush();
    this.#ports.report(report);
  }

  #runKernelTask(effect: GuardEffect & { readonly kind: "runKernelTask" }): void {
    const { taskId, task } = effect;
    this.#ports.kernel.tell(task, {
      refuse: () => refuseTask(this.#guard, effect, this.#ports.now()),
      answer: (writtenAt, answer) =>
        this.#postToGuard({ kind: "kernelAnswered", taskId, writtenAt, answer }),
    });
  }

  /** Both machines share one timer: each further timer would cost wake-ups of its own. */
  #arm(): void {
    const deadline = nextDeadline(this.#membership);
    const overdueAt = this.#guard.owning.isPeerLate ? null : tokenOverdueAt(this.#membership);
    const guardAt = earlier(guardDeadline(this.#guard), overdueAt);
    this.#wakesAt = deadline === null ? null : earlier(deadline, guardAt);
    this.#ports.wakeAt(this.#wakesAt);
  }
}
