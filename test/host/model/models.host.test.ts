// Has `spin` search every state of the models, and of variants of them that must fail.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { suite, test } from "mocha";

const TWO_OWNERS = /assertion violated \(\(holds\[0\]\+holds\[1\]\)<2\)/;
const SECOND_OWNER = /assertion violated .*hasTaken/;
const NO_OWNER = /assertion violated \(holds\[0\]\|\|holds\[1\]\)/;
const OWNER_LETS_GO = /assertion violated \(holds\[0\]\|\|hasHeard\)/;
const CLIENTS_ASTRAY = /assertion violated \(holds\[clientsGoTo\]/;
const NOT_FORWARDED = /assertion violated .*forwards\)\|\|isGivenUp/;
const OWNER_DRAINS = /assertion violated \(\(drainStep==0\)/;
const NOT_ISOLATED = /assertion violated \(isolated==3\)/;

/** Each variant with the assertion that it breaks; null: the model itself. */
const CASES = [
  ["gate", "", null],
  ["gate", "NO_GATE", SECOND_OWNER],
  ["gate", "FORGETS_KERNEL", SECOND_OWNER],
  ["gate", "ECHO_DESPITE_CLAIM", SECOND_OWNER],
  ["gate", "PROMISE_UNSTORED", SECOND_OWNER],
  ["gate", "GOODBYE_UNSTORED", SECOND_OWNER],
  ["gate", "MARK_UNSTORED", SECOND_OWNER],
  ["gate", "CLEANUP_OVERRULES", SECOND_OWNER],
  ["gate", "FENCING_UNSTORED", SECOND_OWNER],
  ["gate", "GOODBYE_OUTLASTS_MEETING", SECOND_OWNER],
  ["gate", "MAINTENANCE_ALONE", SECOND_OWNER],
  ["gate", "RESTART_GAINS_TIME", SECOND_OWNER],
  ["gate", "RESTART_EXTENDS_LIFETIME", SECOND_OWNER],
  ["gate", "IGNORES_SOLE", SECOND_OWNER],
  ["gate", "SOLE_SHOWS_NO_LIFE", SECOND_OWNER],
  ["one-owner", "", null],
  ["one-owner", "NAMES_CONTESTED", NO_OWNER],
  ["one-owner", "NEVER_UNHEARD", /assertion violated \(audible<30\)/],
  ["one-owner", "RESTARTS_UNBOUND", NO_OWNER],
  ["unheard-takeover", "", null],
  ["unheard-takeover", "RANK_FALLS", NO_OWNER],
  ["unheard-takeover", "RISES_IN_MEETING", NO_OWNER],
  ["unheard-takeover", "TELLS_OLD_PEER", NO_OWNER],
  ["client-rank", "", null],
  ["client-rank", "RANK_FALLS", NO_OWNER],
  ["client-rank", "RISES_IN_MEETING", NO_OWNER],
  ["client-rank", "TELLS_OLD_PEER", /assertion violated \(holds\[0\]\|\|\(rank/],
  ["client-rank", "IGNORES_CLIENTS", /assertion violated .*hasTakerClients/],
  ["isolated-takeover", "", null],
  ["isolated-takeover", "CLAIMS", OWNER_LETS_GO],
  ["isolated-takeover", "RESTART_FORGETS", CLIENTS_ASTRAY],
  ["isolated-takeover", "OWNER_STAYS_QUIET", CLIENTS_ASTRAY],
  ["isolated-takeover", "STAYS_ISOLATED", TWO_OWNERS],
  ["early-takeover", "", null],
  ["early-takeover", "TAKES_FIRST", NOT_FORWARDED],
  ["early-takeover", "STOPS_AT_MEETING", NOT_FORWARDED],
  ["early-takeover", "DRAINS_AT_ONCE", OWNER_DRAINS],
  ["early-takeover", "PARKS_ALOUD", OWNER_DRAINS],
  ["early-takeover", "NEVER_EXPIRES", /assertion violated \( !\(forwards\)/],
  ["overdue-lease", "", null],
  ["overdue-lease", "RENEWS_BLINDLY", SECOND_OWNER],
  ["overdue-lease", "TRUSTS_OLD_TOKEN", SECOND_OWNER],
  ["overdue-lease", "IGNORES_CLAIM", SECOND_OWNER],
  ["witness-lease", "", null],
  ["witness-lease", "FORGETS_KERNEL", /assertion violated \(stays==0\)/],
  ["witness-lease", "COUNTS_FROM_ANSWER", /assertion violated \(stays==0\)/],
  ["witness-lease", "WRITES_BLINDLY", /assertion violated \(stays==0\)/],
  ["witness-resume", "", null],
  ["witness-resume", "RESUMES_BLINDLY", SECOND_OWNER],
  ["witness-resume", "RESUMES_AFTER_NONE", SECOND_OWNER],
  ["witness-resume", "WRITES_BEFORE_RECORD", SECOND_OWNER],
  ["witness-resume", "INHERITS_WITHOUT_ADDRESS", SECOND_OWNER],
  ["witness-promise", "", null],
  ["witness-promise", "GRANTS_UNSTORED", /assertion violated \(isHeld==0\)/],
  ["witness-promise", "RELEASES_UNSTORED", /assertion violated \(isHeld==0\)/],
  ["witness-promise", "TAKES_ANY_GRANT", /assertion violated \(isHeld==0\)/],
  ["restore-address", "", null],
  ["restore-address", "ARP_ALONE", TWO_OWNERS],
  ["restore-address", "TRUSTS_OLD_TOKEN", TWO_OWNERS],
  ["restore-address", "AGENT_NOT_TOLD", TWO_OWNERS],
  ["restore-address", "UNBINDS_AT_ONCE", TWO_OWNERS],
  ["restore-address", "SUCCESSOR_UNBOUND", TWO_OWNERS],
  ["restore-address", "IGNORES_NAMED", TWO_OWNERS],
  ["restore-address", "STAYS_FENCED", TWO_OWNERS],
  ["promise-timeout", "", null],
  ["promise-timeout", "COUNTS_OUTAGE", NOT_ISOLATED],
  ["promise-timeout", "IGNORES_ARP", NOT_ISOLATED],
  ["promise-timeout", "IGNORES_RECORD", NOT_ISOLATED],
  ["promise-timeout", "LIFTS_BEFORE_WRITE", NOT_ISOLATED],
  ["promise-timeout", "SKIPS_FENCING", /assertion violated \(hasFencing==0\)/],
  ["promise-timeout", "HAS_NO_PRICE", /assertion violated \(isServing==0\)/],
] as const;

async function verify(model: string, variant: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), "lb-model-"));
  const run = (program: string, ...words: string[]) => promisify(execFile)(program, words, { cwd });
  try {
    copyFileSync(`test/host/model/${model}.pml`, join(cwd, "model.pml"));
    await run("spin", ...(variant === "" ? [] : [`-D${variant}`]), "-a", "model.pml");
    // Most searches take less time than gcc needs to compile them.
    await run("tcc", "-DSAFETY", "-w", "-o", "pan", "pan.c");
    // The hash table begins small, and grows with the states.
    return (await run("./pan", "-m1000000", "-w20")).stdout;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

suite("models of ownership", () => {
  for (const [model, variant, broken] of CASES) {
    test(
      broken === null ? `${model} holds in every state` : `${model} fails if ${variant}`,
      async () => {
        const said = await verify(model, variant);
        assert.match(said, broken ?? /errors: 0\n/);
        if (broken === null) assert.doesNotMatch(said, /depth too small|not completed/);
      },
    );
  }
});
