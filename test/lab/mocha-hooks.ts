/** Loaded by `.mocharc.cjs`: sets the umask, and adds the evidence of a failure to its error. */
import { type Context, Runner } from "mocha";
import { keepEvidence, STEPS } from "./evidence.ts";
import { collectTestEvidence, setTestRunning } from "./test-evidence.ts";

// The tests expect the umask of the agent, whatever that of their user.
process.umask(0o022);

/** The root hooks, under the name that mocha looks for. */
export const mochaHooks = {
  beforeEach(this: Context): void {
    STEPS.note(`test: ${this.currentTest?.title}`);
    setTestRunning(true);
  },
  afterEach(): void {
    setTestRunning(false);
  },
};

// A root hook would run after the suite's own teardown, and not at all after a failed setup.
const { emit } = Runner.prototype;
Runner.prototype.emit = function (this: Runner, event: string, ...details: unknown[]): boolean {
  const [, error] = details;
  if (event === Runner.constants.EVENT_TEST_FAIL && error instanceof Error) {
    try {
      for (const evidence of collectTestEvidence()) error.stack += `\n${keepEvidence(evidence)}`;
    } catch (cause) {
      error.stack += `\nevidence: not kept: ${cause}`;
    }
  }
  return emit.call(this, event, ...details);
};
