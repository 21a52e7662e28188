// Runs the parts that the arguments of `.ci/run` select.
import { parseArgs } from "node:util";
import { ciParts } from "./ci-parts.mjs";
import { GATE } from "./gate.mjs";
import { runAll } from "./run-all.mjs";

const OPTIONS = { all: { type: "boolean" }, list: { type: "boolean" } };

function refuse(text) {
  console.error(`.ci/run: ${text}`);
  process.exit(2);
}

function readArguments() {
  try {
    return parseArgs({ options: OPTIONS, allowPositionals: true });
  } catch (error) {
    return refuse(`${error.message.split(". ")[0]}: expected --all, --list or parts`);
  }
}

const { values, positionals } = readArguments();
const words = positionals.flatMap((word) => (word === "host-and-lab" ? ["host", "lab"] : [word]));
const selects = (word, name) => name === word || name.startsWith(`${word}/`);

const names = ciParts("").map(({ name }) => name);
const unknown = words.find((word) => !names.some((name) => selects(word, name)));
if (unknown !== undefined) {
  const known = [...new Set(names.map((name) => name.split("/")[0]))].join(" ");
  refuse(`part "${unknown}": expected one of ${known}, or such as lab/pair/status`);
}
// The other parts install and build what they need themselves.
if (words.some((word) => /^(host(?!\/(sim|planted|days))|lab|commands)/.test(word)))
  words.push("setup");

function listParts(work) {
  const parts = ciParts(work);
  if (words.length === 0) return parts.filter(({ name }) => values.all || GATE.includes(name));
  return parts
    .filter(({ name }) => words.some((word) => selects(word, name)))
    .map((part) => ({ ...part, isRequired: true }));
}

if (values.list) for (const { name } of listParts("")) console.log(name);
else await runAll(listParts);
