import { isDeepStrictEqual } from "node:util";
import {
  describeWatched,
  hasSameWatchGrounds,
  isPeerSteady,
  isTakeoverNear,
  restingResources,
} from "../core/agent/index.ts";
import type { Driver } from "../driver/index.ts";
import type { LinkQuestions } from "../shell/addresses/index.ts";
import type { ActionPorts } from "../shell/executor/index.ts";
import { RunningQuestions, type ServiceQuestionPorts } from "../shell/service-questions/index.ts";
import { type NodeParts, post } from "./node-parts.ts";

interface QuestionParts {
  readonly driver: Driver;
  readonly given: Pick<ServiceQuestionPorts, keyof ActionPorts | "findResourceAgent" | "peerMacs">;
  readonly link: LinkQuestions;
}

/** Starts the questions of the service watch. They follow the core, and cost its steps nothing. */
export function openQuestions(parts: NodeParts, { driver, given, link }: QuestionParts) {
  let grounds = driver.state();
  let service = describeWatched(grounds, Date.now());
  return new RunningQuestions({
    ...given,
    service: () => {
      const state = driver.state();
      const next = hasSameWatchGrounds(grounds, state)
        ? service
        : describeWatched(state, Date.now());
      grounds = state;
      if (!isDeepStrictEqual(next, service)) service = next;
      return service;
    },
    resources: () => restingResources(driver.state(), Date.now()),
    isPeerSteady: () => isPeerSteady(driver.state()),
    isTakeoverNear: () => isTakeoverNear(driver.state()),
    neighbours: link,
    onAnswers: (answers) => post(parts, { kind: "serviceAnswered", answers }),
  });
}
