/** The table at the end of docs/doctor.md, from the codes of `lbctl doctor`. */
import { DOCTOR_CODES } from "../../ctl/doctor/doctor-finding.ts";
import { table } from "./reference-pages.ts";

const HEADING = "## Findings";

/** The page as it is written up to that heading, and the table below it. */
export function renderDoctorPage(written: string): string {
  const [before] = written.split(`\n${HEADING}\n`);
  const rows = Object.entries(DOCTOR_CODES).map(([code, [affects, why]]) => [
    `\`${code}\``,
    affects,
    why,
  ]);
  return [before, HEADING, "", ...table(["code", "affects", "why it matters"], rows)].join("\n");
}
