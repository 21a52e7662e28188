/** `lbctl config history`, `diff`, `restore` and `confirm`: undoing a change. */

import { RELEASE } from "../../../agent/core/model/index.ts";
import { withoutOldDefaults } from "../../../migrations/index.ts";
import { badUsage, refused } from "../../ctl-error.ts";
import { readClusterConfig } from "../../host/cluster-texts.ts";
import { expectWords, optionalWord } from "../../parse/parse-values.ts";
import { type ClusterFacts, renderConfig } from "../../render/configuration/render-config.ts";
import { renderWallTime } from "../../render/wall-time.ts";
import type { Session } from "../../session.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, WAIT } from "../command-kit.ts";
import { restoreBackup, writeBackup } from "./backup.ts";
import { compareConfigurations } from "./compare-configurations.ts";
import { findKept, type KeptConfiguration, readKept } from "./kept-configurations.ts";

/** These commands of `config`, and `backup`. */
export const HISTORY_COMMANDS: readonly CommandSpec[] = [
  {
    name: "history [NUMBER]",
    summary: "list the last configurations with the commands that made them, or show one",
    options: [FORMAT],
    run: showHistory,
  },
  {
    name: "diff [NUMBER] [NUMBER]",
    summary: "compare two configurations; by default show the last change",
    run: showDifference,
  },
  {
    name: "restore NUMBER|FILE",
    summary: "restore an earlier configuration, or a backup on a stopped host",
    options: [
      ["--local", "accepted: a backup is always restored on this host only"],
      ["--start", "for a backup: enable and start lb-agent; the default on an empty host"],
      ["--files-only", "for a backup: neither start nor enable lb-agent"],
      [
        "--force",
        "for a backup: go on although closed files become public, or the firewall admits more " +
          "than the saved host's",
      ],
      WAIT,
    ],
    progress: "Restoring",
    run: restore,
  },
  {
    name: "backup [FILE]",
    summary: "write the files and the configuration of the cluster into one file",
    options: [
      ["--force", "overwrite an existing file"],
      ["--accept-gaps", "warn no more of the parts of the site that this backup leaves out"],
    ],
    progress: "Writing the backup",
    run: (call, words) => {
      const file = optionalWord(words, "config backup [FILE] [--force]");
      return writeBackup(call, file, {
        isForced: call.has("force"),
        acceptsGaps: call.has("acceptGaps"),
      });
    },
  },
  {
    name: "confirm",
    summary: "keep the changes that were made with --confirm-within",
    run: async (call) => {
      const { notes } = await call.withAgent((agent) => agent.apply([{ kind: "confirmChanges" }]));
      call.printNotes(notes);
    },
  },
];

async function showHistory(call: Call, words: readonly string[]): Promise<void> {
  const word = optionalWord(words, "config history [NUMBER]");
  if (word !== undefined) {
    const { cib } = findKept(call.paths.lib, word);
    const facts = await readFacts(call);
    await call.showParameters(cib, (shown) => renderConfig(shown, facts));
    return;
  }
  const kept = readKept(call.paths.lib);
  call.show(
    kept.map(({ number, cib: { lastChange }, command }) => {
      return { number, atWallMs: lastChange.atWallMs, by: lastChange.by, command };
    }),
    (shown) => {
      const width = String(kept[0].number).length;
      return shown.map(({ number, atWallMs, by, command }) => {
        const who = by.replace(/ via .*$/, "") || "somebody";
        const at = atWallMs === 0 ? "at the beginning" : renderWallTime(atWallMs);
        return {
          text: `${String(number).padStart(width)}  ${at}  ${who}: ${command || "a change"}`,
        };
      });
    },
  );
}

async function showDifference(session: Session, words: readonly string[]): Promise<void> {
  expectWords(words, [0, 2], "config diff [NUMBER] [NUMBER]");
  const { lib } = session.paths;
  const [first, second = "live"] = words;
  const [inForce, previous = inForce] = readKept(lib);
  const before = first === undefined ? previous : findKept(lib, first);
  const after = findKept(lib, second);
  const named = ({ number, cib }: KeptConfiguration) => ({ name: `configuration ${number}`, cib });
  const text = await compareConfigurations([named(before), named(after)], await readFacts(session));
  session.terminal.out(
    text === "" ? `Configurations ${before.number} and ${after.number} are the same` : text,
  );
}

/** Facts that are the same in all configurations. */
async function readFacts({ paths }: Session): Promise<ClusterFacts> {
  const { clusterName } = await readClusterConfig(paths.etc);
  return { clusterName, release: RELEASE };
}

async function restore(call: Call, words: readonly string[]): Promise<void> {
  const word = optionalWord(words, "config restore NUMBER|FILE") ?? "-";
  if (words.length === 0 && call.terminal.ask !== undefined) {
    throw badUsage("config restore NUMBER|FILE; a backup cannot be read from a terminal");
  }
  if (word === "live") throw refused("live: is already the configuration in force");
  if (!/^\d+$/.test(word)) {
    if (["wait", "plan", "confirmWithin"].some((name) => call.has(name))) {
      const without = "without --wait, --plan and --confirm-within";
      throw refused(`${word}: a backup is restored on a stopped host, ${without}`);
    }
    return restoreBackup(call, word);
  }
  const { cib, removed } = withoutOldDefaults(findKept(call.paths.lib, word).cib);
  for (const { text } of removed) call.terminal.err(`Warning: ${text}`);
  await call.change([{ kind: "replaceConfiguration", cib }]);
}
