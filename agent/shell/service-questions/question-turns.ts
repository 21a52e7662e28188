/** Asks each question at its time, and reports the answers that the core has to know. */
import { codeOf } from "../../../base/index.ts";
import { LateAnswerError } from "../../../resource-agents/contract.ts";
import {
  OUTCOME_GRADES,
  type ServiceAnswer,
  subjectKey,
  type WatchFocus,
} from "../../core/model/index.ts";
import { afterWait, KEPT_MS, type Question, type Reply } from "./question.ts";

/** Time between two questions about a subject that is asked closely. */
const PACE_MS = { close: 250, wary: 1000 } as const;
/** The same at a wary pace for questions that cost a process, or have left a worker waiting. */
const COSTLY_MS = 2500;
/** An answer is late after this long, and has failed after that; more for a server that is slow. */
const LATE_MS = 400;
const WAIT_MS = 1200;
const WAIT_MAX_MS = 10_000;
/** Most open questions about one subject, and in all. */
const OPEN_MAX = { each: 6, all: 48 } as const;
/** Timers are not exact, and a question that is nearly due should not wait for the next beat. */
const EARLY_MS = 100;

interface Turn {
  question: Question;
  askedAtMs: number;
  open: number;
  /** The usual time of an answer; null: none has come yet. */
  usualMs: number | null;
  goodAtMs: number | null;
  /** The last reported outcome and detail; "": the core knows nothing of the subject. */
  told: string;
}

/** The questions of one node, and their turns. */
export class QuestionTurns {
  readonly #report: (answer: ServiceAnswer) => void;
  readonly #turns = new Map<string, Turn>();
  #focus: WatchFocus = { pace: "calm", suspects: [] };
  #open = 0;

  constructor(report: (answer: ServiceAnswer) => void) {
    this.#report = report;
  }

  /** Replaces the questions. One that has not changed keeps its connection and its turn. */
  replace(questions: readonly Question[]): void {
    const next = new Map(questions.map((one) => [subjectKey(one.subject), one]));
    for (const [key, turn] of this.#turns) {
      if (next.has(key)) continue;
      this.#withdraw(turn);
      this.#turns.delete(key);
    }
    for (const [at, [key, question]] of [...next].entries()) {
      const turn = this.#turns.get(key);
      if (turn === undefined) this.#turns.set(key, firstTurn(question, at));
      else if (turn.question.form === question.form) {
        turn.question = { ...turn.question, calmMs: question.calmMs, isSample: question.isSample };
      } else {
        turn.question.close?.();
        turn.question = question;
      }
    }
  }

  setFocus(focus: WatchFocus): void {
    this.#focus = focus;
    for (const [key, turn] of this.#turns) {
      if (turn.question.calmMs === null && !this.#isClose(key, turn)) this.#withdraw(turn);
    }
  }

  askDue(): void {
    const nowMs = performance.now();
    for (const [key, turn] of this.#turns) {
      const isClose = this.#isClose(key, turn);
      const periodMs = isClose ? this.#closePeriodMs(turn) : turn.question.calmMs;
      if (periodMs === null || nowMs - turn.askedAtMs < periodMs - EARLY_MS) continue;
      const openMax = isClose && turn.question.isTimed ? OPEN_MAX.each : 1;
      if (turn.open < openMax && this.#open < OPEN_MAX.all) void this.#ask(key, turn);
    }
  }

  /** Closes what the questions about a server keep open. */
  release(resource: string): void {
    for (const { question } of this.#turns.values()) {
      if (question.subject.resource === resource) question.close?.();
    }
  }

  /** Makes a question due at the next beat. */
  askSoon(key: string): void {
    const turn = this.#turns.get(key);
    if (turn !== undefined) turn.askedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Raises a doubt about the first subject of a kind. */
  doubt(kind: Question["subject"]["kind"]): void {
    const turn = [...this.#turns.values()].find(({ question }) => question.subject.kind === kind);
    if (turn !== undefined) this.#tell(turn, { outcome: "late" }, performance.now());
  }

  #isClose(key: string, { question }: Turn): boolean {
    const { pace, suspects } = this.#focus;
    if (pace === "calm") return false;
    if (question.subject.kind !== "clients") return question.isSample || suspects.includes(key);
    // One reading has the counts of all ports.
    return suspects.some((one) => one.startsWith("clients ") || one.startsWith("wayBack "));
  }

  #closePeriodMs({ question, told }: Turn): number {
    const isCostly = !question.isTimed && question.subject.kind !== "workers";
    if (this.#focus.pace === "close") return (isCostly ? 2 : 1) * PACE_MS.close;
    return isCostly || told.startsWith("stalled") ? COSTLY_MS : PACE_MS.wary;
  }

  async #ask(key: string, turn: Turn): Promise<void> {
    const { question, usualMs } = turn;
    const askedAtMs = performance.now();
    const isClose = this.#isClose(key, turn);
    const isFrequent = !isClose && (question.calmMs ?? 0) <= KEPT_MS;
    const lateMs = usualMs === null ? WAIT_MAX_MS : Math.max(LATE_MS, 3 * usualMs);
    const waitMs = Math.min(WAIT_MAX_MS, Math.max(WAIT_MS, 5 * (usualMs ?? 1000)));
    const isWanted = (): boolean =>
      this.#turns.get(key)?.question.ask === question.ask &&
      (question.calmMs !== null || this.#isClose(key, turn));
    const onLate = (wasAwake: boolean): void => {
      if (wasAwake && isWanted()) this.#tell(turn, { outcome: "late" }, askedAtMs);
    };
    const cancel = question.isTimed ? afterWait(lateMs, onLate) : null;
    turn.askedAtMs = askedAtMs;
    turn.open += 1;
    this.#open += 1;
    const reply = await question.ask({ isClose, isFrequent, waitMs }).catch(ignoreSystemError);
    turn.open -= 1;
    this.#open -= 1;
    cancel?.();
    if (!isWanted()) question.close?.();
    if (reply === null || !isWanted()) return;
    const tookMs = performance.now() - askedAtMs;
    const isGood = reply.outcome !== "slow" && OUTCOME_GRADES[reply.outcome] < 2;
    if (isGood) turn.usualMs = (usualMs ?? tookMs) + (tookMs - (usualMs ?? tookMs)) / 8;
    const isSlow = isGood && question.isTimed && tookMs > lateMs;
    const told = isSlow ? { outcome: "slow" as const } : reply;
    if (this.#isClose(key, turn) || describe(told) !== turn.told) this.#tell(turn, told, askedAtMs);
    if (isGood) turn.goodAtMs = askedAtMs;
  }

  #withdraw(turn: Turn): void {
    turn.question.close?.();
    if (turn.told !== "") this.#tell(turn, { outcome: "gone" }, performance.now());
    turn.told = "";
  }

  #tell(turn: Turn, told: Told, askedAtMs: number): void {
    const ago = (atMs: number): number => Math.round(performance.now() - atMs);
    turn.told = describe(told);
    this.#report({
      subject: turn.question.subject,
      outcome: told.outcome,
      detail: told.detail ?? "",
      askedMsAgo: ago(askedAtMs),
      goodMsAgo: turn.goodAtMs === null ? null : ago(turn.goodAtMs),
    });
  }
}

type Told = Omit<Reply, "outcome"> & Pick<ServiceAnswer, "outcome">;

/** A host without files or memory to spare cannot ask, which must not end its agent. */
function ignoreSystemError(error: unknown): null {
  if (codeOf(error) === "" && !(error instanceof LateAnswerError)) throw error;
  return null;
}

function describe({ outcome, detail = "" }: Told): string {
  return `${outcome} ${detail}`;
}

/** Questions with long periods are spread over them. */
function firstTurn(question: Question, position: number): Turn {
  const periodMs = question.calmMs ?? 0;
  const delayMs = periodMs > 10_000 ? (position * 1000) % periodMs : 0;
  const askedAtMs = performance.now() - periodMs + delayMs;
  return { question, askedAtMs, open: 0, usualMs: null, goodAtMs: null, told: "" };
}
