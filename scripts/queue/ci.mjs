// Runs the parts that the arguments of `.ci/run` select.
import { parseArgs } from "node:util";
import { ciParts } from "./ci-parts.mjs";
import { applyRota, readRota } from "./rota.mjs";
import { TURN_COUNT } from "./rota-table.mjs";
import { runAll } from "./run-all.mjs";

const OPTIONS = { all: { type: "boolean" }, list: { type: "boolean" }, turn: { type: "string" } };

function refuse(text) {
  console.error(`.ci/run: ${text}`);
  process.exit(2);
}

function readArguments() {
  try {
    return parseArgs({ options: OPTIONS, allowPositionals: true });
  } catch (error) {
    return refuse(`${error.message.split(". ")[0]}: expected --all, --turn N, --list or parts`);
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
const turns = Array.from({ length: TURN_COUNT }, (_, index) => String(index + 1));
if (values.turn !== undefined && !turns.includes(values.turn)) {
  refuse(`--turn "${values.turn}": expected 1 to ${TURN_COUNT}`);
}
if (values.turn !== undefined && values.all) refuse("--all with --turn: expected one of them");
// The other parts install and build what they need themselves.
if (words.some((word) => /^(host(?!\/sim)|lab|commands)/.test(word))) words.push("setup");
const isSelected = ({ name }) => words.length === 0 || words.some((word) => selects(word, name));

let thinOut = (parts) => parts;
// Parts that are named run in any case, unless a turn is named too.
if (values.turn !== undefined || (words.length === 0 && !values.all)) {
  const { release, rows, turn: turnOfCommit } = readRota();
  const turn = Number(values.turn ?? turnOfCommit);
  console.log(`rota: turn ${turn} of ${TURN_COUNT}; \`.ci/run --all\` leaves nothing out`);
  for (const { name, changed } of rows.filter((row) => row.changed && row.turn !== turn)) {
    console.log(`rota: ${name} runs too: ${changed} has changed since ${release}`);
  }
  thinOut = (parts) => applyRota(parts, rows, turn);
}
const listParts = (work) => thinOut(ciParts(work).filter(isSelected));
if (values.list) {
  for (const { name, leftOut } of listParts("")) {
    console.log(leftOut === undefined ? name : `${name}: left out: ${leftOut}`);
  }
} else await runAll(listParts);
