/** `npm run test:long -- words`: prints every verdict, finding and event once. */
import { wordsOf } from "../../../agent/core/journal/index.ts";
import { renderFinding } from "../../../agent/core/model/index.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { listDoctorFindings, listEvents, listSentences, listStatuses } from "./examples.ts";

const printed = new Set<string>();
const lines: string[] = [];
for (const [name, status] of listStatuses()) {
  lines.push("", `# ${name}`, `${judgeStatus(status).state} [${judgeStatus(status).rating}]`);
  for (const finding of status.findings) {
    const line = `  ${finding.code}: ${renderFinding(finding)}`;
    if (!printed.has(line)) lines.push(line);
    printed.add(line);
  }
}
lines.push("", "# doctor", ...listDoctorFindings().map((one) => `  ${one.code}: ${one.text}`));
lines.push("", "# events of ip1", ...listEvents().map((one) => `  ${one.code}: ${wordsOf(one)}`));
const firstLines = [...listStatuses().values()].map((status) => judgeStatus(status).state);
const columns = Math.max(...firstLines.map((line) => line.length));
const words = Math.max(...listSentences().map((sentence) => sentence.split(" ").length));
lines.push("", `Longest first line: ${columns} columns. Longest sentence: ${words} words.`);
process.stdout.write(`${lines.slice(1).join("\n")}\n`);
