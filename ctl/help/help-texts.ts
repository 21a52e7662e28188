/**
 * Texts of `--help`, 80 columns wide, by the words of the command: filled in by the build, empty
 * where lbctl runs from its sources. They save building the tree of commands, which takes half as
 * long as starting Node.js.
 */
export const HELP_TEXTS: Readonly<Record<string, string>> = {};
