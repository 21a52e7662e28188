/** Reads POSIX ACLs with `getfacl`. A host without that program is taken to have none. */
import { findProgram } from "../../linux/find-program.ts";
import { runForAll } from "./read-entry.ts";

const OPTIONS = ["--skip-base", "--absolute-names", "--no-effective"];
const NAMED = /^(?:user|group):[^:]/;

/** Both in the form of `FileEntry.acl`. `inherited`: what new files in a folder get. */
export type Acls = Readonly<Record<"own" | "inherited", readonly string[]>>;

/** The ACLs of those paths that have one. */
export function readAcls(paths: readonly string[]): ReadonlyMap<string, Acls> {
  return new Map([...readAclLines(paths)].map(([path, lines]) => [path, parseAcls(lines)]));
}

/** The same with all entries, as `setfacl` takes them. */
export function readAclLines(paths: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const program = findProgram("getfacl");
  // A path that has gone meanwhile is an error for getfacl, which goes on with the others.
  const text = program === null ? "" : runForAll([program, ...OPTIONS], paths).output;
  const blocks = text.split("\n\n").filter((block) => block.startsWith("# file: "));
  return new Map(
    blocks.map((block) => {
      const [head = "", ...lines] = block.split("\n");
      const entries = lines.filter((line) => !line.startsWith("#"));
      return [decodeLine(head.slice("# file: ".length)), entries];
    }),
  );
}

function parseAcls(encoded: readonly string[]): Acls {
  const lines = encoded.map(decodeLine);
  const having = (start: string): readonly string[] => {
    const all = lines.flatMap((one) => (one.startsWith(start) ? one.slice(start.length) : []));
    const entries = all.filter((one) => NAMED.test(one) || one.startsWith("group::"));
    // With neither a name nor a mask, the mode says it all.
    return all.some((one) => one.startsWith("mask:")) ? entries : [];
  };
  return { own: having(""), inherited: having("default:") };
}

function decodeLine(line: string): string {
  return line.replace(/\\(?:\\|([0-7]{3}))/g, (_all, code?: string) =>
    code === undefined ? "\\" : String.fromCharCode(Number.parseInt(code, 8)),
  );
}
