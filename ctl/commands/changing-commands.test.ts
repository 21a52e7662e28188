import assert from "node:assert/strict";
import type { Command } from "commander";
import { suite, test } from "mocha";
import { ownPaths } from "../../test/support/ctl/own-paths.ts";
import { buildProgram } from "../program.ts";

// Words of commands that show or ask. Families only hold commands, and those of `cluster` concern
// the agent of this host and not what it runs.
const SHOWING = [
  "config",
  "describe",
  "diff",
  "dry-run",
  "explain",
  "export",
  "help",
  "history",
  "list",
  "mon",
  "ref",
  "revisions",
  "show",
];
const ASKING = [
  "doctor",
  "drift",
  "files",
  "is-active",
  "metrics",
  "report",
  "simulate",
  "status",
  "verify",
  "version",
  "timeline",
  "standards",
  "providers",
  "agents",
];
// What starts, stops and moves nothing, what the cluster has no part in, and what is answered when
// it has been done.
const APART = new RegExp(
  [
    "^lbctl (?:init|join|resource (?:check|reload|deploy|rollback|draft|put-back",
    "|pull-runtime|debug-\\w+)",
    "|backend check|certificate \\w+|config (?:backup|confirm|conflicts discard)",
    "|stonith (?:fence|confirm|(?:history|watchdog) \\w+)|quorum device \\w+|alert .+|drill .+)$",
  ].join(""),
);

function listCommands(
  command: Command,
  path = command.name(),
): readonly (readonly [string, Command])[] {
  const inner = command.commands.flatMap((each) => listCommands(each, `${path} ${each.name()}`));
  return [[path, command], ...inner];
}

suite("commands that change something", () => {
  const program = buildProgram({
    paths: ownPaths(),
    terminal: { out: () => {}, data: () => {}, err: () => {} },
    withAgent: () => assert.fail("not run"),
  });
  const isShowing = (path: string, command: Command): boolean =>
    command.commands.length > 0 ||
    [...SHOWING, ...ASKING].includes(command.name()) ||
    path === "lbctl property defaults" ||
    /^lbctl (?:status|cluster) /.test(path) ||
    APART.test(path);

  for (const [path, command] of listCommands(program)) {
    if (isShowing(path, command)) continue;
    test(`${path} takes --plan and --wait`, () => {
      const flags = command.options.map((option) => option.long);
      const hint = "if it changes nothing, add its last word to SHOWING in this test";
      for (const flag of ["--plan", "--wait"]) {
        assert.ok(flags.includes(flag), `${path} lacks ${flag}; ${hint}`);
      }
    });
  }
});
