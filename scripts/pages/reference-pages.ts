/** Pages of docs/ that are made from the tables that the programs use. */
import {
  META_ATTRIBUTES,
  OPERATION_DEFAULTS,
  renderValueType,
} from "../../agent/core/configuration/index.ts";
import {
  FINDING_CODES,
  type FindingMail,
  MAILED_AFTER_MS,
  PROPERTIES,
  UNMAILED_REASONS,
  type ValueDefinition,
  WITHOUT_EFFECT,
} from "../../agent/core/model/index.ts";
import { DOCTOR_CODES } from "../../ctl/doctor/doctor-finding.ts";
import { listClusterFileFields } from "../../packaging/generate/daemon-pages.ts";
import { describeExitCodes } from "./exit-codes.ts";
import { listPrintedObjects } from "./json-members.ts";
import { codeList, meaningsTable, page, table } from "./markdown.ts";
import { PROBLEM_CODES } from "./problem-codes.ts";

/** Kinds of values that many rows share: a row names the kind, and the page explains it once. */
const SHORT_TYPES: readonly string[] = ["boolean", "duration", "score"];
/** Words that a sentence needs, and a cell under its heading does not. */
const LEAD_IN = /^(?:one of|a whole number|whether(?: to)?) /;
const OF_CLONE = /^of a (?:promotable )?clone: /;

export function renderSettingsPage(): string {
  const idle = WITHOUT_EFFECT.map(({ name }) => name);
  return page([
    "# Settings",
    "",
    `- *boolean*: ${renderValueType({ kind: "boolean" })}`,
    `- *duration*: ${renderValueType({ kind: "duration" })}`,
    `- *score*: ${renderValueType({ kind: "score" })}`,
    "- Numbers are whole.",
    "",
    "## Cluster properties",
    "",
    "`lbctl property set NAME=VALUE` sets a property; an empty value restores the default.",
    "An upgraded pair keeps the values that were in force: compare `lbctl property` with",
    "`lbctl property defaults`. Some properties are listed even at their default. An import keeps",
    "the properties that Pacemaker does not have, unless the file sets them.",
    "",
    ...propertyTable(),
    `These properties of Pacemaker are accepted and have no effect: ${codeList(idle)}.`,
    "",
    "## Meta attributes",
    "",
    "Set them with `lbctl resource meta ID NAME=VALUE`, or for all resources with",
    "`lbctl resource defaults update NAME=VALUE`.",
    "",
    ...definitions(META_ATTRIBUTES.filter(({ description }) => !OF_CLONE.test(description))),
    "Clones also have these:",
    "",
    ...definitions(META_ATTRIBUTES.filter(({ description }) => OF_CLONE.test(description))),
    "## Options of operations",
    "",
    "Set them with `lbctl resource update ID op monitor NAME=VALUE`, or for all operations with",
    "`lbctl resource op defaults update NAME=VALUE`.",
    "",
    ...definitions(OPERATION_DEFAULTS),
    "## cluster.yaml",
    "",
    "`lbctl cluster setup` and `join` write `/etc/lb-cluster/cluster.yaml`, with comments;",
    "lb-cluster.yaml(5) has an example. The file must be identical, byte for byte, on both",
    "hosts. `lbctl cluster config update` changes the timing on both. After any other edit,",
    "copy it to the other host and restart `lb-agent` on both.",
    "",
    ...listClusterFileFields().flatMap(({ of, fields }) =>
      meaningsTable(
        of === null ? "field" : `field of ${of}`,
        fields.map(({ name, text }) => [name, text]),
      ),
    ),
  ]);
}

/** What a finding puts at stake, as the heading of a column. */
const STAKES = [
  ["service", "endangers the service"],
  ["failover", "endangers a failover"],
  ["nothing", "endangers nothing"],
] as const;

const MAIL_WORDS: Readonly<Record<FindingMail, string>> = {
  ...UNMAILED_REASONS,
  confirmed: `after ${MAILED_AFTER_MS.confirmed / 1000} s`,
  alone: `after ${MAILED_AFTER_MS.alone / 1000} s, if the host serves nobody`,
  soon: `after ${MAILED_AFTER_MS.soon / 1000} s`,
  later: `after ${MAILED_AFTER_MS.later / 60_000} minutes`,
};

export function renderCodesPage(): string {
  const ofStatus = STAKES.flatMap(([stake, heading]) =>
    table(
      [heading, "meaning", "mail"],
      [...FINDING_CODES]
        .filter(([, { affects }]) => affects === stake)
        .map(([code, { meaning, mail }]) => [`\`${code}\``, meaning, MAIL_WORDS[mail]]),
    ),
  );
  const ofDoctor = Object.entries(DOCTOR_CODES).map(([code, [stake, meaning]]) => ({
    code,
    stake,
    meaning,
  }));
  return page([
    "# Codes",
    "",
    "Warnings, refusals and exit statuses have codes that stay the same from release to release.",
    "Use them in scripts, because the wording of messages may change. To find a fault by its",
    "symptom, see [the guide](../guide/6-when-it-fails.md).",
    "",
    "## Findings",
    "",
    "`lbctl status` has these under `findings` in its JSON. Those of the first two tables make",
    "[`lbctl mon -s`](../guide/3-status-and-alerts.md#add-the-pair-to-your-monitoring) warn.",
    "The last column says when [mail and webhooks](monitoring.md#what-is-reported) report one.",
    "",
    ...ofStatus,
    "## Findings of the doctor",
    "",
    ...tablesByStake(ofDoctor),
    "## Refused commands",
    "",
    "A refused command changes nothing, explains each problem in a line, and exits with 2.",
    "",
    ...meaningsTable("code", Object.entries(PROBLEM_CODES)),
    ...describeExitCodes(),
  ]);
}

function tablesByStake(
  findings: readonly { code: string; stake: string; meaning: string }[],
): readonly string[] {
  return STAKES.flatMap(([stake, heading]) =>
    meaningsTable(
      heading,
      findings.filter((each) => each.stake === stake).map(({ code, meaning }) => [code, meaning]),
    ),
  );
}

const STATUS_MEMBERS = [
  ["`verdict`", "the first line of the text output"],
  [
    "`verdictParts`",
    "that line as `state`, its `tone`, and the second line as `ongoing` or `past`",
  ],
  [
    "`rating`",
    "[the rating](monitoring.md#the-rating-of-the-pair): `protected`, `at-risk`, `not-served`, " +
      "`unknown` or `disabled`",
  ],
  ["`timeZone`", "the time zone of the times in `verdict`"],
  ["`localNode`", "the name of the node that has answered"],
  [
    "`resources`",
    "one entry for each resource: its `id`, `agent` and `role`, the `nodes` where it is active, " +
      "the `reason` for that place, and flags such as `isFailed`, `isDisabled` and `isManaged`. " +
      "A virtual IP also has its `address`",
  ],
  ["`findings`", "everything that is wrong, including what only follows from another finding"],
  ["`findings[].code`", "a stable [code](codes.md#findings)"],
  ["`findings[].node`, `.resource`", "what is affected; empty unless there is exactly one"],
  [
    "`findings[].severity`",
    "`blocks`: something does not work, or would not; `warns`: it works despite the problem",
  ],
  ["`findings[].affects`", "`service`, `failover` or `nothing`; `mon -s` leaves out the last kind"],
  ["`findings[].summary`, `.text`", "a few words, and the full message"],
  ["`findings[].fix`, `.lookAt`", "a command that fixes it, or one that shows more"],
  [
    "`findings[].check`, `.paths`",
    "the check that has found it, such as `certificate-expired`, and its files; may be empty",
  ],
  [
    "`findings[].fixKind`, `.fixPaths`",
    "`clear`, `cleanup`, `constraints`, `copy`, `deploy` or `command`, and the files that the " +
      "fix works on; may be empty",
  ],
  ["`findings[].problemId`", "the same for two nodes that have the same problem; may be empty"],
  ["`coverage`", "[which failures are covered](failures.md)"],
  [
    "`earlyTakeover`",
    "null unless the profile is `guest`. Its `obstacle` is empty if the standby would " +
      "[take over early](failures.md#a-paused-virtual-machine), or else a code, with its `reason`",
  ],
  [
    "`clients`",
    "null, or [what clients get](service-watch.md#what-clients-get): the `node`, the `good` and " +
      "`bad` answers of the last minute and of 15 `minutes`, and the `unrecorded` servers",
  ],
  [
    "`clients.level`",
    "`served`; `degraded`: a part of the site fails, however small; `failing`: most clients " +
      "fail; `maintenance`: the site is closed on purpose; or `unknown`",
  ],
  [
    "`clients.condition`",
    "`outage`: most clients fail; `partial`: a large share fails; `unreached`: none has ever " +
      "got through; otherwise `fine`. `clients.parts` names the paths, backends or ports that fail",
  ],
  [
    "`clients.backends`",
    "each group of backends: `resource`, `name`, up to 8 `members`, their `count`, and its " +
      "`state`: `ok`, `failing`, `maintenance` or `unknown`",
  ],
  [
    "`downBackends`",
    "single backends that are down for a `node`, with `resource` and `name`; only the first few",
  ],
  [
    "`nodes[].host`",
    "[memory, load and disks](monitoring.md#memory-and-disk-space); sizes in bytes",
  ],
  [
    "`lastInterruption`",
    "null, or `resources`, `fromWallMs`, `untilWallMs` (0: not over), `unsureMs`, `cause` " +
      "(an event in the format of `lbctl timeline`) and " +
      "[`lostHost`](timeline.md#a-crash-or-a-pause)",
  ],
  ["`latestChange`", "null, or the event of the [latest change](timeline.md#changes) of any kind"],
  ["`eventsKept`", "changes whenever `lbctl timeline` has something new"],
];

export function renderJsonPage(): string {
  return page([
    "# JSON output",
    "",
    "With `--output-format json` a command prints its result as JSON. Members stay the same from",
    "release to release, and new ones may be added. Members that end in `WallMs` are milliseconds",
    "since 1970.",
    "",
    "## lbctl status",
    "",
    ...table(["member", "meaning"], STATUS_MEMBERS),

    ...listPrintedObjects().flatMap(({ of, members }) => [
      `## ${of}`,
      "",
      ...meaningsTable("member", Object.entries(members)),
    ]),
  ]);
}

function propertyTable(): readonly string[] {
  const rows = PROPERTIES.filter((one) => !WITHOUT_EFFECT.includes(one)).map(cellsOf);
  return table(["name", "value", "default", "meaning"], rows);
}

function definitions(list: readonly ValueDefinition[]): readonly string[] {
  return table(["name", "value", "default", "meaning"], list.map(cellsOf));
}

function cellsOf({ name, type, default: value, description }: ValueDefinition) {
  return [
    `\`${name}\``,
    SHORT_TYPES.includes(type.kind) ? type.kind : renderValueType(type).replace(LEAD_IN, ""),
    value,
    description.replace(OF_CLONE, "").replace(LEAD_IN, ""),
  ] as const;
}
