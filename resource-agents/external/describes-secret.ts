import { oneLine } from "../../base/index.ts";

/** Up to this many words may stand before the secret: "MySQL replication user password". */
const WORDS_BEFORE_MAX = 5;

/**
 * A description that begins by naming a secret: "Password for the web page", "The user's password".
 * Words that show another subject end the search: "Path of the password file", "Whether a password
 * is needed", "Use an empty password", "Password file".
 */
const NAMES_SECRET = new RegExp(
  [
    "^(?:(?:the|an?|optional)\\s+)?",
    "(?:(?!(?:",
    [
      "the|an?|any|no|not|if|whether|when|than",
      "of|for|to|in|on|by|with|without|from|as|at|per|is|are|has|have|that|which|where|how",
      "use|allow|accept|ask|require|need|enable|disable|send|read|store|hide|show|skip|prompt",
      "(?:us|allow|contain|hold|stor|includ|requir|need|send|ask)(?:es|s|ing)",
    ].join("|"),
    `)\\b)[\\w'’/-]+\\s+){0,${WORDS_BEFORE_MAX}}?`,
    "(?:passwords?|passwd|passphrase|secret|(?:pre-?)?shared key|(?:shared|api|access) secret",
    "|(?:secret|api) key)",
    // Its purpose may follow, or the end of the sentence; another noun would be the subject.
    "(?=\\s*(?:$|[.,;:()]|\\n)",
    "|\\s+(?:for|of|to|that|which|used|required|needed|with|when|if|in|on|by|as)\\b)",
  ].join(""),
  "i",
);

/** True when one of a parameter's descriptions says that its value is a password or the like. */
export function describesSecret(descriptions: readonly string[]): boolean {
  return descriptions.some((text) => NAMES_SECRET.test(oneLine(text)));
}
