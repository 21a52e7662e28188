import { shellWord } from "../base/index.ts";

/** The words as one command line, quoted where the shell would otherwise split or expand them. */
export function commandLine(words: readonly string[]): string {
  return words.map(shellWord).join(" ");
}
