import { refused } from "../ctl-error.ts";

export interface ThereLine {
  /** The destination for ssh: a host name, alias or address, optionally with a user. */
  readonly host: string;
  readonly words: readonly string[];
}

const OPTION = "--host";
/** Valid host names: they cannot be taken for shell syntax or for an option of ssh. */
const NAME = /^[\p{L}\p{N}_[:][\p{L}\p{N}_.:@%[\]-]*$/u;

/**
 * Takes `--host NAME` or `--host=NAME` out of a command line, wherever it stands before `--`. Null:
 * there is none. Throws for a second one, and for an invalid name.
 */
export function findHost(args: readonly string[]): ThereLine | null {
  const end = args.indexOf("--");
  const options = end === -1 ? args : args.slice(0, end);
  const at = options.findIndex((word) => word === OPTION || word.startsWith(`${OPTION}=`));
  if (at === -1) return null;
  const isJoined = args[at] !== OPTION;
  const host = isJoined ? args[at]?.slice(OPTION.length + 1) : options[at + 1];
  if (host === undefined || !NAME.test(host)) {
    const found = host === undefined ? "none" : JSON.stringify(host);
    throw refused(`${OPTION}: found ${found}, expected a host name that ssh accepts`);
  }
  const words = [...args.slice(0, at), ...args.slice(at + (isJoined ? 1 : 2))];
  const second = findHost(words);
  if (second !== null) throw refused(`${OPTION} ${second.host}: given twice, first as ${host}`);
  return { host, words };
}
