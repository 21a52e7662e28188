import { badUsage } from "../ctl-error.ts";
import { firstWords } from "./old-words.ts";

const OPTION = "-f";
/** The command in which `-f` has another meaning. */
const MONITOR = "mon";
/** Commands that take a file as an argument, and only read it. */
const READERS = ["verify", "cluster verify", "simulate"];

/** Takes `-f FILE` out of a command line; as with pcs, it may stand before or after the command. */
export function takeFile(args: readonly string[]): { file?: string; others: readonly string[] } {
  const at = args.indexOf(OPTION);
  const isOther = at < 0 || (at > 0 && firstWords(args, 1)[0] === MONITOR);
  if (isOther) return { others: args };
  const file = args[at + 1];
  const others = [...args.slice(0, at), ...args.slice(at + 2)];
  if (file === undefined || others.length === 0) throw badUsage("-f FILE COMMAND");
  const [family = "", command = ""] = firstWords(others, 2);
  const isRead = READERS.includes(family) || READERS.includes(`${family} ${command}`);
  return isRead ? { others: [...others, file] } : { file, others };
}
