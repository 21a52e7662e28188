import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findCauses, wordsOf } from "./index.ts";

const COMMIT = "cibCommitted by=root";
const failure = (resource: string) => ended("monitor/9", resource, 'outcome="exited 7"');

/** The id of the cause of a plan that ip1 begins at 20 s with these fields. */
function causeOf(fields: string, ...before: readonly string[]): string | undefined {
  const events = exampleEvents(...before, `20000 ip1 transitionStarted decisions=move ${fields}`);
  return findCauses(events).get("ip1-20000");
}

suite("the event that caused a plan", () => {
  test("a cause without an event takes none of another kind", () => {
    const health = "cause=attribute causeNode=ip1 causeName=#health-disk causeValue=red";
    assert.equal(causeOf(health, `19990 ip1 ${COMMIT}`), undefined);
    assert.equal(causeOf(health, "19990 ip1 commandGiven what=cleanup"), undefined);
    const [plan] = exampleEvents(`1 ip1 transitionStarted decisions="move vip" ${health}`);
    assert.match((plan && wordsOf(plan)) ?? "", /#health-disk of ip1 became red.*move vip/);
  });

  test("a failure is found by its node and resource", () => {
    const failures = [`19000 ip2 ${failure("web")}`, `19500 ip1 ${failure("web")}`];
    const later = [`19900 ip2 ${failure("vip")}`, `19990 ip1 ${COMMIT}`];
    const fields = "cause=failure causeNode=ip2 causeName=web";
    assert.equal(causeOf(fields, ...failures, ...later), "ip2-19000");
  });

  test("a plan that had to wait finds its event by the time", () => {
    const commits = [`2000 ip1 ${COMMIT}`, `19990 ip1 ${COMMIT}`];
    assert.equal(causeOf("cause=configuration causeMsAgo=18000", ...commits), "ip1-2000");
  });

  test("while the peer's events are missing, an older failure does not stand in", () => {
    const fields = "cause=failure causeNode=ip2 causeName=web";
    assert.equal(causeOf(fields, `1000 ip2 ${failure("web")}`), undefined);
  });

  test("a cause of a newer release is not guessed", () => {
    assert.equal(causeOf("cause=weather", `19999 ip1 ${COMMIT}`), undefined);
  });
});

suite("the cause of a plan of an older release, which records none", () => {
  test("it is the event right before the plan", () => {
    assert.equal(causeOf("", `19998 ip1 ${COMMIT}`), "ip1-19998");
    assert.equal(causeOf("", `19700 ip2 ${failure("web")}`), "ip2-19700");
  });

  test("a change or command after which the DC stayed idle is not the cause", () => {
    assert.equal(causeOf("", `19000 ip1 ${COMMIT}`), undefined);
    assert.equal(causeOf("", "17000 ip1 commandGiven what=cleanup"), undefined);
  });

  test("one that had to wait for the plan before it is", () => {
    assert.equal(causeOf("", `17000 ip1 ${COMMIT}`, "19999 ip1 transitionAborted"), "ip1-17000");
  });
});
