/** What the pair has to show in a row, beyond the rules of the judge of the rating. */
import { judgeRatings } from "../../support/rating/judge-rating.ts";
import type { RowRecord, Shown } from "./play-lane.ts";
import { type Row, SICK_TENANT } from "./rows.ts";
import { backendsOf } from "./tenants.ts";

/** A promise, and whether it was kept. */
type Check = readonly [promise: string, isKept: boolean];

/** The first line of the status. */
const HEADLINES: Readonly<Record<Row["expects"], RegExp>> = {
  outage: /^CLIENTS ARE NOT SERVED/,
  tenant: new RegExp(`^Serving on ip\\d\\b.*\\b${SICK_TENANT}\\b`),
  share: /^Serving on ip\d\b.*\b(?:fails?|lost)\b/,
  "never-served": /^NO CLIENT GETS THROUGH.*\bport 80\b/,
};

/** One line for each broken promise. */
export function judgeRow(record: RowRecord): readonly string[] {
  const { row, fault, mails, moves, doctor, shown } = record;
  const { toldMs, mailedMs, failedPercent } = measure(record);
  const during = mails.filter(({ at }) => at <= fault.untilAt).length;
  const after = mails.length - during;
  const isOld = row.expects === "never-served";
  const checks: readonly Check[] = [
    ["the fault makes clients fail", failedPercent >= (row.expects === "outage" ? 80 : 10)],
    [`the first line says it from ${row.withinMs / 1000} s on`, toldMs <= row.withinMs],
    [`a mail comes within ${row.withinMs / 1000} s`, mailedMs >= 0 && mailedMs <= row.withinMs],
    ["one mail tells the start", during === 1],
    ["one mail tells the end", after === 1],
    ["the status is back to normal", record.looks.at(-1)?.claim === "served"],
    ["the address stays", moves === 0],
    ["the doctor names the cure", !isOld || /\b80\b.{0,400}(?:firewall-cmd|nft )/s.test(doctor)],
    ...shown.flatMap((one) =>
      checkShown(row, one).map(([promise, isKept]): Check => [`${one.node}: ${promise}`, isKept]),
    ),
  ];
  const broken = checks.flatMap(([promise, isKept]) => (isKept ? [] : `expected: ${promise}`));
  return [...judgeRatings(record), ...broken];
}

function checkShown({ expects }: Row, shown: Shown): readonly Check[] {
  const { text, status, exitStatus, metrics } = shown;
  const headline: Check = [
    `a first line like ${HEADLINES[expects]}`,
    HEADLINES[expects].test(text),
  ];
  const warnings = status?.warnings ?? [];
  if (expects === "never-served") {
    const isNamed = warnings.some((one) => /\b80\b/.test(one) && /firewall|nft /.test(one));
    return [
      ["the check is not OK", exitStatus === 1 || exitStatus === 2],
      ["a warning names the port and the firewall", isNamed],
    ];
  }
  const isOutage = expects === "outage";
  const metric = `lb_cluster_clients_unserved ${Number(isOutage)}`;
  const checks: readonly Check[] = [
    headline,
    [`the check says ${isOutage ? "CRITICAL" : "WARN"}`, exitStatus === (isOutage ? 2 : 1)],
    [metric, metrics.split("\n").includes(metric)],
  ];
  if (isOutage) return checks;
  const [line = ""] = text.split("\n");
  const isNamed = backendsOf(SICK_TENANT).every((ip) => text.includes(ip));
  return [
    ...checks,
    ["the first line keeps both hosts", line.includes("ip1") && line.includes("ip2")],
    ["the fault is not put on one host", !/ on ip\d\. ip\d is/.test(line)],
    ["one warning", warnings.length === 1],
    ["the warning has the backends' addresses", expects !== "tenant" || isNamed],
  ];
}

/** Times are from the start of the fault, and infinite for what did not happen. */
function measure({ row, fault, looks, mails, requests }: RowRecord) {
  const isDuring = ({ at }: { at: number }): boolean => at >= fault.fromAt && at <= fault.untilAt;
  const during = looks.filter(isDuring);
  const lastWrong = during.findLastIndex(({ line }) => !HEADLINES[row.expects].test(line));
  const sent = requests.filter(isDuring);
  const since = (at = Number.POSITIVE_INFINITY): number => at - fault.fromAt;
  return {
    toldMs: since(during[lastWrong + 1]?.at),
    mailedMs: since(mails[0]?.at),
    failedPercent: (100 * sent.filter(({ ok }) => !ok).length) / sent.length,
  };
}

/** The figures of a row, in one line. */
export function renderFigures(record: RowRecord): string {
  const { toldMs, mailedMs, failedPercent } = measure(record);
  const { fault, mails, moves } = record;
  const last = mails.findLast(({ at }) => at > fault.untilAt)?.at ?? Number.POSITIVE_INFINITY;
  return [
    `${Math.round(failedPercent)} % failed`,
    `first line ${show(toldMs)}`,
    `mail ${show(mailedMs)}`,
    `mail of the end ${show(last - fault.untilAt)}`,
    `mails ${mails.length}`,
    `moves ${moves}`,
  ].join(", ");
}

/** What people were told, for the report of a row that has failed. */
export function renderTold({ fault, looks, mails, shown }: RowRecord): readonly string[] {
  const own = looks.filter(({ node }) => node === shown[0]?.node);
  const events = [
    ...own.filter(({ line }, index) => line !== own[index - 1]?.line),
    ...mails.map(({ at, subject }) => ({ at, line: `mail: ${subject}` })),
    { at: fault.untilAt, line: "(the fault ends)" },
  ].toSorted((a, b) => a.at - b.at);
  return [
    ...events.map(({ at, line }) => `${show(at - fault.fromAt).padStart(8)}  ${line}`),
    ...(shown[0]?.status?.warnings ?? []).map((text) => `warning: ${text}`),
  ];
}

function show(ms: number): string {
  return Number.isFinite(ms) ? `${(ms / 1000).toFixed(1)} s` : "never";
}
