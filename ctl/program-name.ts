/** The command line as it was typed: `pcs status` for the `lbctl as pcs status` that it runs. */
export const TYPED_WORDS: readonly string[] =
  process.argv[2] === "as" ? process.argv.slice(3) : ["lbctl", ...process.argv.slice(2)];

/** The name in commands that are advised. Every command of `lbctl` also works as `pcs`. */
export const PROGRAM = ["pcs", "ccs"].includes(TYPED_WORDS[0] ?? "") ? "pcs" : "lbctl";
