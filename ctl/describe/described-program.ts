import type { Command } from "commander";
import { readPaths } from "../paths.ts";
import { buildProgram } from "../program.ts";

/** The tree of commands for generating help and pages; its commands cannot be run. */
export function describedProgram(): Command {
  return buildProgram({
    terminal: { out: () => {}, data: () => {}, err: () => {} },
    paths: readPaths({}),
    withAgent: () => Promise.reject(new Error("a description runs no command")),
  });
}
