import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findInnerSteps, isChange, wordsOf } from "./index.ts";

/** The lines that remain of these events, which are a tenth of a second apart. */
function linesOf(...lines: readonly string[]): readonly string[] {
  const events = exampleEvents(...lines.map((line, at) => `${100 * (at + 1)} ${line}`));
  const inner = findInnerSteps(events);
  return events.flatMap((event) => (inner.has(event.id) ? [] : (wordsOf(event) ?? [])));
}

const REVISION = 'resource=web revision=3 files=1 restores=0 by="anna via lbctl on ip1"';
const DEPLOYING = [
  'ip1 readinessWarned resource=web check=files-unread problem="web: has not read a.conf"',
  `ip1 deploymentBegun ${REVISION}`,
  "ip1 stepsAside node=ip2 cause=deployment",
  'ip1 commandGiven what=reloadResource by="deployment 3" command="reload web on ip2"',
];
const ASIDE_ENDED = "ip1 asideEnded node=ip2 cause=deployment";

suite("each change is one line", () => {
  test("a deployment, with the edit that it has brought", () => {
    const end = [`ip2 ${ended("reload", "web")}`, `ip1 deploymentEnded ${REVISION}`, ASIDE_ENDED];
    assert.deepEqual(linesOf(...DEPLOYING, ...end), [
      "anna deployed revision 3 of web: 1 file changed",
    ]);
  });

  test("its failures stay, and so do other warnings", () => {
    const lines = linesOf(
      ...DEPLOYING,
      `ip2 ${ended("reload", "web", 'outcome="exited 1" reason=typo')}`,
      'ip2 readinessWarned resource=web check=certificate-expires problem="web: it expires"',
      `ip1 deploymentEnded ${REVISION} stop=pageBroken node=ip2`,
    );
    assert.deepEqual(lines, [
      "reload of web failed: typo",
      "warning: web: it expires",
      "anna tried to deploy revision 3 of web: 1 file changed; " +
        "it was taken back, because a page broke on ip2",
    ]);
  });

  test("one that has not ended shows its beginning", () => {
    assert.deepEqual(
      linesOf(...DEPLOYING).at(-1),
      "anna deploys revision 3 of web: 1 file changed",
    );
  });

  test("init, but not the command that follows it", () => {
    const by = 'by="root via lbctl init on ip1"';
    const lines = linesOf(
      `ip1 commandGiven what=unblockQuorum ${by} command="lbctl quorum unblock"`,
      "ip1 takeoverAllowed peer=ip2",
      `ip1 cibCommitted ${by} command="lbctl resource create vip"`,
      'ip1 transitionStarted decisions="start vip" cause=configuration',
      `ip1 ${ended("start", "vip")}`,
      "ip1 transitionFinished",
      'ip1 commandGiven what=reloadResource by=root command="lbctl resource reload web"',
      `ip1 ${ended("reload", "web", "ranForMs=1")}`,
    );
    assert.deepEqual(lines, [
      "root: lbctl init",
      "root: lbctl resource reload web",
      "web reloaded",
    ]);
  });

  test("what has changed nothing is no change", () => {
    const events = exampleEvents(
      `1 ip1 deploymentEnded ${REVISION}`,
      "2 ip1 commandGiven what=orderBackends",
      "3 ip1 certificatesDeployed",
      `4 ip1 deploymentEnded ${REVISION} stop=testFailed`,
      "5 ip1 commandRefused what=orderBackends",
      "6 ip1 commandGiven what=cleanup",
    );
    assert.deepEqual(events.map(isChange), [true, true, true, false, false, false]);
  });
});
