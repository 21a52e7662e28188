/** The shapes of what the peer reports of its host: inspections and the service watch. */
import type { MechanismResult, Obstacle } from "../../../base/index.ts";
import {
  type ComparedFact,
  choice,
  FIGURE,
  FLAG,
  type HostFacts,
  type Impact,
  type Inspection,
  list,
  mapOf,
  NUMBER,
  nullable,
  object,
  optional,
  type ResourceNote,
  type ServiceOutcome,
  type Shape,
  TEXT,
  VALUES,
  type WatchTarget,
  type WitnessFault,
} from "../model/index.ts";

/** A word from a list that a newer peer may have extended. Its readers allow for that. */
export function word<Word extends string>(): Shape<Word> {
  return { form: "text" };
}

export const TEXTS = list(TEXT);

const OBSTACLE = object({
  severity: choice(["blocks", "warns"]),
  problem: TEXT,
  remedy: TEXT,
  isShared: optional(FLAG),
  isCostOfMove: optional(FLAG),
  onlyShows: optional(FLAG),
  summary: optional(TEXT),
  code: optional(word<NonNullable<Obstacle["code"]>>()),
});

const FACT = object({
  kind: word<ComparedFact["kind"]>(),
  name: TEXT,
  value: TEXT,
  about: optional(TEXT),
  isPlaceholder: optional(FLAG),
  readers: optional(object({ who: TEXT, why: TEXT })),
});

const RUNTIME_ITEM = object({
  name: TEXT,
  label: TEXT,
  state: choice(["saved", "changed", "automatic", "unknown"]),
  digest: TEXT,
  changedAtWallMs: optional(FIGURE),
  earlier: optional(TEXTS),
  survivesReload: optional(FLAG),
  isCopyable: optional(FLAG),
});

const RESOURCE_INSPECTION = object({
  resource: TEXT,
  findings: list(OBSTACLE),
  facts: list(FACT),
  cutCount: optional(NUMBER),
  hasSite: optional(FLAG),
  applications: optional(list(object({ name: TEXT, hasSocket: optional(FLAG) }))),
  peerBackends: optional(object({ places: TEXTS, areAll: FLAG })),
  unresolved: optional(TEXTS),
  pages: optional(list(object({ url: TEXT, own: TEXT, other: TEXT, source: TEXT }))),
  listeners: optional(list(object({ host: TEXT, port: FIGURE }))),
  isTransparent: optional(FLAG),
  hasUdp: optional(FLAG),
  link: optional(object({ nic: TEXT, mac: TEXT })),
  servedUntil: optional(list(object({ file: TEXT, untilMs: FIGURE }))),
  presented: optional(VALUES),
  runtime: optional(list(RUNTIME_ITEM)),
  notes: optional(
    list(
      object({
        kind: word<ResourceNote["kind"]>(),
        text: TEXT,
        fix: TEXT,
        backends: optional(TEXTS),
      }),
    ),
  ),
  isStray: optional(FLAG),
});

const ROUTING_RULE = object({
  priority: FIGURE,
  from: TEXT,
  to: TEXT,
  isInverted: optional(FLAG),
  table: optional(FIGURE),
  goto: optional(FIGURE),
  suppressedLength: optional(FIGURE),
});

const ROUTE = object({
  table: FIGURE,
  to: TEXT,
  type: choice(["unicast", "local", "throw", "drop"]),
  metric: FIGURE,
  nic: TEXT,
  gateways: TEXTS,
  isConnected: optional(FLAG),
  source: optional(TEXT),
  isOfCluster: optional(FLAG),
});

const ROUTING = object({
  rules: list(ROUTING_RULE),
  routes: list(ROUTE),
  clients: list(object({ address: TEXT, ip: TEXT })),
});

const PORT = { ip: TEXT, port: FIGURE };

const PORTS = object({
  listening: list(object(PORT)),
  stopped: TEXTS,
  used: list(object({ ...PORT, program: TEXT })),
  haveMostClients: FLAG,
});

const MECHANISM_RESULT = object({
  mechanism: word<MechanismResult["mechanism"]>(),
  outcome: choice(["works", "fails", "untried"]),
  problem: TEXT,
  lacks: optional(TEXTS),
  isMissing: optional(FLAG),
  isLate: optional(FLAG),
  fix: optional(TEXT),
});

const WITNESS_FAULT = object({ kind: word<WitnessFault["kind"]>(), subject: TEXT, detail: TEXT });

const FILES_AMISS = object({
  how: choice(["changed", "damaged"]),
  names: list(choice(["cluster.yaml", "authkey"])),
});

const HOST_INSPECTION = object({
  stateFolder: TEXT,
  logFolder: TEXT,
  clusterFiles: optional(TEXT),
  filesAmiss: optional(FILES_AMISS),
  configWrittenAtWallMs: optional(FIGURE),
  hasSecondKey: optional(FLAG),
  cibFile: optional(TEXT),
  selfTest: optional(list(MECHANISM_RESULT)),
  malfunctions: optional(list(object({ resource: TEXT, text: TEXT, at: TEXT }))),
  witnessFaults: optional(list(WITNESS_FAULT)),
  bootGap: optional(choice(["disabled", "masked", "absent"])),
  isOldFileEdited: optional(FLAG),
  names: list(object({ node: TEXT, ip: TEXT })),
  addresses: TEXTS,
});

export const INSPECTION: Shape<Inspection> = object({
  resources: list(RESOURCE_INSPECTION),
  macs: optional(TEXTS),
  routing: optional(ROUTING),
  ports: optional(PORTS),
  trials: optional(list(object({ resource: TEXT, arrives: FLAG }))),
  host: optional(HOST_INSPECTION),
});

const DISK = object({
  folder: TEXT,
  uses: list(choice(["root", "state", "log"])),
  totalBytes: FIGURE,
  freeBytes: FIGURE,
  fileCountMax: FIGURE,
  freeFileCount: FIGURE,
});

export const HOST_FACTS: Shape<HostFacts> = object({
  memory: object({ totalBytes: FIGURE, availableBytes: FIGURE }),
  loadHundredths: FIGURE,
  processorCount: FIGURE,
  disks: list(DISK),
  nics: list(object({ name: TEXT, isUp: FLAG, speedMbps: FIGURE })),
});

const SERVICE_CAUSE = {
  subject: object({ kind: word<WatchTarget["kind"]>(), resource: TEXT, name: TEXT, port: FIGURE }),
  outcome: word<ServiceOutcome>(),
  detail: TEXT,
};

const PROBE_STATE = object({
  ...SERVICE_CAUSE,
  certainty: choice(["assumed", "doubted", "failing", "proven"]),
  impact: word<Impact>(),
  wasBetter: FLAG,
  sinceAt: FIGURE,
  goodAt: nullable(NUMBER),
  provenAt: nullable(NUMBER),
  heardAt: nullable(NUMBER),
});

const CLIENT_COUNTS = object({
  resource: TEXT,
  state: choice(["served", "failing", "missing", "quiet"]),
  percent: FIGURE,
  good: FIGURE,
  bad: FIGURE,
  usual: FIGURE,
  isBlind: optional(FLAG),
  isAnswering: optional(FLAG),
});

const FAILING_PART = object({
  resource: TEXT,
  part: nullable(TEXT),
  state: choice(["down", "hanging", "erratic", "recovered"]),
  isPages: FLAG,
  percent: FIGURE,
  usualPercent: FIGURE,
  usual: FIGURE,
  weight: FIGURE,
});

const CLIENT_REPORT = object({
  counts: list(CLIENT_COUNTS),
  answered: optional(object({ good: FIGURE, bad: FIGURE })),
  silentMs: FIGURE,
  drops: FIGURE,
  unrecorded: TEXTS,
  otherPorts: list(object(PORT)),
  pages: optional(mapOf(choice(["works", "fails", "wanted"]))),
  prompt: optional(TEXTS),
  passing: optional(TEXTS),
  bodies: optional(TEXTS),
  troubledPages: optional(TEXTS),
  expiredPages: optional(TEXTS),
  failingParts: optional(list(FAILING_PART)),
  unreached: optional(list(object({ resource: TEXT, port: FIGURE }))),
  hasAnswered: optional(FLAG),
  hasUnproven: optional(FLAG),
  reached: optional(TEXTS),
  hasLoss: optional(FLAG),
});

const DEPARTURE = object({
  node: TEXT,
  cause: object(SERVICE_CAUSE),
  at: FIGURE,
  count: NUMBER,
  hold: nullable(choice(["leaving", "away"])),
  percent: nullable(NUMBER),
  result: nullable(choice(["better", "same", "worse", "unknown"])),
  wasMet: optional(FLAG),
  maybeFutile: optional(TEXTS),
  futile: TEXTS,
});

/** The members of `ServiceNews`. */
export const SERVICE_NEWS = {
  changed: list(PROBE_STATE),
  gone: TEXTS,
  findings: optional(
    list(object({ ...SERVICE_CAUSE, impact: word<Impact>(), sinceMsAgo: FIGURE })),
  ),
  clients: optional(nullable(CLIENT_REPORT)),
  departure: optional(nullable(DEPARTURE)),
};
