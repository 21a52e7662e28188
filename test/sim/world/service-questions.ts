// The questions of the service watch, answered from what is true of both hosts.

import {
  type AgentState,
  describeWatched,
  hasSameWatchGrounds,
  isPeerSteady,
  isTakeoverNear,
} from "../../../agent/core/agent/index.ts";
import {
  OUTCOME_GRADES,
  type ServiceAnswer,
  type ServiceOutcome,
  type Subject,
  subjectKey,
  type WatchedService,
  type WatchFocus,
} from "../../../agent/core/model/index.ts";
import type { ServiceQuestions } from "../../../agent/ports/index.ts";
import type { Host } from "./host.ts";
import type { Life } from "./life.ts";
import type { Network } from "./network.ts";

/** Ways in which a host that is alive serves badly. */
export const SERVICE_FAULTS = ["way in", "way out", "members"] as const;
export type ServiceFault = (typeof SERVICE_FAULTS)[number];

const PACE_MS = { calm: 1000, wary: 1000, close: 250 } as const;
/** The resources of the workloads that stand for a balancer. */
const SERVERS: readonly string[] = ["web", "copy"];
const PORT = 80;

interface Question {
  readonly subject: Subject;
  /** Time between two questions while all is well; null: asked only in a closer look. */
  readonly calmMs: number | null;
  /** Null: nothing is known. */
  readonly ask: () => ServiceOutcome | null;
}

interface Turn {
  readonly subject: Subject;
  askedAtMs: number;
  goodAtMs: number | null;
  told: ServiceAnswer["outcome"] | null;
}

/** What the questions of one agent work with. */
export interface QuestionPorts {
  readonly host: Host;
  readonly peerHost: () => Host;
  readonly network: Network;
  readonly life: Life;
  readonly state: () => AgentState;
  readonly onAnswers: (answers: readonly ServiceAnswer[]) => void;
}

/** True where the property is set. Other simulated clusters have no server that could be asked. */
export function isWatched({ cib }: AgentState): boolean {
  return cib.properties["service-watch"] !== undefined;
}

/** The questions of one agent, at the paces of the real ones. Answers come at once. */
export class SimulatedQuestions implements ServiceQuestions {
  readonly #ports: QuestionPorts;
  readonly #turns = new Map<string, Turn>();
  #pace: WatchFocus["pace"] = "calm";
  #isLookingCloser = false;
  #known: { readonly grounds: AgentState; readonly questions: readonly Question[] } | null = null;

  constructor(ports: QuestionPorts) {
    this.#ports = ports;
  }

  focus({ pace }: WatchFocus): void {
    this.#pace = pace;
    if (!this.#isLookingCloser) this.#lookCloser();
  }

  /** Asks what is due. The agent's own beat calls it once a second. */
  beat(): void {
    const state = this.#ports.state();
    if (!isWatched(state) || isTakeoverNear(state)) return;
    const isCalm = this.#pace === "calm";
    const questions = this.#list(state).filter(({ calmMs }) => !isCalm || calmMs !== null);
    const answers = [...this.#withdraw(questions), ...questions.flatMap((one) => this.#ask(one))];
    if (answers.length > 0) this.#ports.onAnswers(answers);
  }

  #lookCloser(): void {
    this.#isLookingCloser = this.#pace === "close";
    if (!this.#isLookingCloser) return;
    this.#ports.life.after(PACE_MS.close, () => {
      this.beat();
      this.#lookCloser();
    });
  }

  #list(grounds: AgentState): readonly Question[] {
    if (this.#known === null || !hasSameWatchGrounds(this.#known.grounds, grounds)) {
      const service = describeWatched(grounds, this.#ports.host.wallMs());
      this.#known = { grounds, questions: listQuestions(service, this.#ports) };
    }
    return this.#known.questions;
  }

  #withdraw(questions: readonly Question[]): readonly ServiceAnswer[] {
    const keys = new Set(questions.map(({ subject }) => subjectKey(subject)));
    return [...this.#turns].flatMap(([key, { subject }]): readonly ServiceAnswer[] => {
      if (keys.has(key)) return [];
      this.#turns.delete(key);
      return [{ subject, outcome: "gone", detail: "", askedMsAgo: 0, goodMsAgo: null }];
    });
  }

  #ask({ subject, calmMs, ask }: Question): readonly ServiceAnswer[] {
    const nowMs = this.#ports.host.clockMs();
    const key = subjectKey(subject);
    const turn = this.#turns.get(key) ?? {
      subject,
      askedAtMs: -Infinity,
      goodAtMs: null,
      told: null,
    };
    this.#turns.set(key, turn);
    const isCalm = this.#pace === "calm";
    const periodMs = isCalm ? (calmMs ?? 0) : PACE_MS[this.#pace];
    const outcome = nowMs - turn.askedAtMs < 0.9 * periodMs ? null : ask();
    if (outcome === null) return [];
    const goodMsAgo = turn.goodAtMs === null ? null : nowMs - turn.goodAtMs;
    const isNews = !isCalm || outcome !== turn.told;
    turn.askedAtMs = nowMs;
    turn.told = outcome;
    if (OUTCOME_GRADES[outcome] < 2) turn.goodAtMs = nowMs;
    return isNews ? [{ subject, outcome, detail: "", askedMsAgo: 0, goodMsAgo }] : [];
  }
}

function listQuestions(service: WatchedService, ports: QuestionPorts): readonly Question[] {
  const { host, peerHost, network } = ports;
  const server = service.servers.find(({ resource }) => SERVERS.includes(resource));
  const [address] = service.addresses;
  if (server === undefined || address === undefined) return [];
  const { resource, runsHere, runsThere } = server;
  const { ip, holder } = address;
  const isLinked = (): boolean => network.cuts.serviceLink[host.side] === 0;
  const has = (fault: ServiceFault): boolean => host.serviceFaults.has(fault);
  const reachesMembers = (): boolean => isLinked() && !has("members");
  const askPeer = (): ServiceOutcome => {
    const peer = peerHost();
    const isHeard = peer.isUp && !peer.isPaused && network.isAnswered(1);
    return isHeard && !peer.serviceFaults.has("way in") ? "ok" : "noAnswer";
  };
  const question = (
    [kind, name]: readonly [Subject["kind"], string],
    calmMs: number | null,
    ask: Question["ask"],
  ): Question => {
    const port = kind === "gateway" || kind === "members" ? 0 : PORT;
    return {
      subject: { kind, resource: kind === "gateway" ? "" : resource, name, port },
      calmMs,
      ask,
    };
  };
  const isServing = holder === "here";
  const gateway = question(["gateway", "IPv4"], isServing ? 1000 : 4000, () => {
    if (has("way out")) return "noRoute";
    return isLinked() ? "ok" : "noAnswer";
  });
  const members = question(["members", "app"], 8000, () => (reachesMembers() ? "ok" : "refused"));
  const page = question(["page", "http://www/"], isServing ? 2000 : 4000, () => {
    if (!host.active.has(resource)) return "refused";
    return reachesMembers() ? "ok" : "serverError";
  });
  const clients = question(["clients", ip], null, () => {
    if (!isLinked()) return "quiet";
    return has("way in") ? "dropped" : "ok";
  });
  const isPeerAsked = isPeerSteady(ports.state());
  return [
    gateway,
    members,
    ...(runsHere ? [page] : []),
    ...(isPeerAsked && isServing && runsHere
      ? [question(["wayBack", ip], 8000, askPeer), clients]
      : []),
    ...(isPeerAsked && holder === "there" && runsThere
      ? [question(["wayIn", ip], 2000, askPeer)]
      : []),
  ];
}
