import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import { LateAnswerError } from "../../../resource-agents/contract.ts";
import { type ServiceAnswer, subjectKey } from "../../core/model/index.ts";
import { QuestionTurns } from "./question-turns.ts";

suite("the turns of questions", () => {
  test("a question for which ip answers late says nothing, and is asked again", async () => {
    const told: ServiceAnswer[] = [];
    const turns = new QuestionTurns((answer) => told.push(answer));
    let asked = 0;
    const ask = (): Promise<never> => {
      asked += 1;
      return Promise.reject(new LateAnswerError("ip neigh: no answer in time"));
    };
    const subject = { kind: "wayIn", resource: "web", name: "192.0.2.2", port: 80 } as const;
    turns.replace([{ subject, form: "", calmMs: 1000, isSample: true, isTimed: false, ask }]);
    for (const _ of [1, 2]) {
      turns.askSoon(subjectKey(subject));
      turns.askDue();
      await nextTurn();
    }
    assert.deepEqual([asked, told], [2, []]);
  });
});
