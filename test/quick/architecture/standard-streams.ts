// Standard input and output may be non-blocking pipes: any library that touches `process.stdin`
// makes them so. A synchronous read then fails with EAGAIN, and a write is cut at the pipe's size.

import { type Finding, findingAt, isTest, type SourceFile } from "./source.ts";

const CALL = /\b(?:read|write|append)(?:File)?Sync\(\s*/g;
const STREAM = /^(?:[012]\b|process\.std|"\/dev\/(?:std|fd\/))/;

export function checkStandardStreams(files: readonly SourceFile[]): readonly Finding[] {
  const message = "synchronous use of a standard stream: use process.stdin or process.stdout";
  return files
    .filter((file) => !isTest(file))
    .flatMap((file) =>
      [...file.code.matchAll(CALL)]
        .filter((match) => STREAM.test(file.text.slice(match.index + match[0].length)))
        .map((match) => findingAt(file, match.index, { rule: "streams", message })),
    );
}
