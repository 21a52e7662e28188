// The rules of the house style that a program can check, on every source of the repository.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  checkCoreIsPure,
  checkDocComments,
  checkFileNames,
  checkSentences,
  checkSizes,
  checkSyntax,
  checkTypeAssertions,
} from "./architecture/checks.ts";
import {
  checkImportTable,
  checkModulesAreClosed,
  checkNoCircles,
} from "./architecture/import-table.ts";
import { checkOwnershipReaders } from "./architecture/ownership-readers.ts";
import { checkPropertyReaders } from "./architecture/property-readers.ts";
import { checkReleaseNames } from "./architecture/release-names.ts";
import { checkSiteFiles } from "./architecture/site-files.ts";
import { readSources } from "./architecture/source.ts";
import { checkStandardStreams } from "./architecture/standard-streams.ts";
import { checkStateParts } from "./architecture/state-parts.ts";

const RULES = [
  { sentence: "a folder imports only what the import table allows", check: checkImportTable },
  { sentence: "a module is imported through its index.ts", check: checkModulesAreClosed },
  { sentence: "no files import each other in a circle", check: checkNoCircles },
  { sentence: "no code compares, splits or strips a message", check: checkSentences },
  { sentence: "the core is pure", check: checkCoreIsPure },
  { sentence: "no enum, namespace, default export, export * or non-null !", check: checkSyntax },
  { sentence: "no type assertion outside of base and wire", check: checkTypeAssertions },
  { sentence: "a line has at most 100 columns", check: checkSizes },
  { sentence: "file names are kebab-case, unique and say something", check: checkFileNames },
  { sentence: "a module's public names have doc comments", check: checkDocComments },
  { sentence: "a part of the agent's state has one writer", check: checkStateParts },
  { sentence: "safety decisions read only the ownership record", check: checkOwnershipReaders },
  { sentence: "no cluster property is read by a bare string", check: checkPropertyReaders },
  { sentence: "the site's files are read, compared and written in one way", check: checkSiteFiles },
  { sentence: "no standard stream is used synchronously", check: checkStandardStreams },
  { sentence: "only migrations and the oldest peer name a release", check: checkReleaseNames },
] as const;

suite("architecture", () => {
  const files = readSources(process.cwd(), [
    "agent",
    "base",
    "cockpit",
    "ctl",
    "linux",
    "migrations",
    "packaging",
    "proto",
    "resource-agents",
    "scripts/pages",
    "site",
    "test",
    "xml",
  ]);

  for (const { sentence, check } of RULES) {
    test(sentence, () => {
      const lines = check(files).map(({ path, line, message }) => `${path}:${line}: ${message}`);
      if (lines.length > 0) assert.fail(`${lines.length} found:\n${lines.join("\n")}`);
    });
  }
});
