// A short report: one line for each top suite, one for each slow test, every failure in full.
// For the end of `npm test` it writes "passed failed" to the file in LB_TEST_COUNTS, and the
// failures to the one in LB_TEST_FAILURES.
const { appendFileSync, writeFileSync } = require("node:fs");
const { format } = require("node:util");
const { Runner, reporters } = require("mocha");

const SLOW_TEST_MS = 1000;
const REASON_LENGTH = 300;
const LEFT_OPEN_MS = 20_000;
const events = Runner.constants;

class ShortReporter extends reporters.Base {
  constructor(runner, options) {
    super(runner, options);
    // Files that run in other processes report copies, which know their parents only after this.
    if (runner.isParallelMode()) runner.linkPartialObjects(true);
    let inSuite = { passed: 0, failed: 0, ms: 0 };
    const line = (text) => reporters.Base.consoleLog(text);
    runner.on(events.EVENT_SUITE_BEGIN, (suite) => {
      if (suite.parent?.root) inSuite = { passed: 0, failed: 0, ms: 0 };
    });
    runner.on(events.EVENT_TEST_PASS, (test) => {
      inSuite.passed++;
      inSuite.ms += test.duration ?? 0;
      if ((test.duration ?? 0) >= SLOW_TEST_MS) line(`  slow: ${test.title} (${test.duration} ms)`);
    });
    runner.on(events.EVENT_TEST_FAIL, (test, error) => {
      inSuite.failed++;
      // A run that is ended early never gets to its list of failures.
      const why = String(error?.message).replace(/\s+/g, " ").slice(0, REASON_LENGTH);
      line(`  FAILED: ${test.fullTitle()}: ${why}`);
    });
    runner.on(events.EVENT_SUITE_END, (suite) => {
      if (!suite.parent?.root) return;
      const { passed, failed, ms } = inSuite;
      line(`${suite.title}: ${passed} passed${failed ? `, ${failed} FAILED` : ""} (${ms} ms)`);
    });
    runner.once(events.EVENT_RUN_END, () => {
      const { passes, failures } = this.stats;
      if (failures > 0) listFailures(this.failures, process.env.LB_TEST_FAILURES);
      const file = process.env.LB_TEST_COUNTS;
      if (file) writeFileSync(file, `${passes} ${failures}\n`);
      setTimeout(failLeftOpen, LEFT_OPEN_MS).unref();
    });
  }
}

/** What a test left open would hold this process for minutes, or for good. */
function failLeftOpen() {
  reporters.Base.consoleLog(`  FAILED: left open: ${process.getActiveResourcesInfo().join(", ")}`);
  process.exit(1);
}

function listFailures(failures, file) {
  if (file) reporters.Base.consoleLog = (...parts) => appendFileSync(file, `${format(...parts)}\n`);
  reporters.Base.list(failures);
}

module.exports = ShortReporter;
