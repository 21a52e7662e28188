/** API messages <-> model, by the shapes of the model. */
import {
  asList,
  asObject,
  assert,
  canonicalJson,
  type Obstacle,
  parseJson,
} from "../../base/index.ts";
import {
  ASIDE_ORDER,
  ASIDE_PROGRESS,
  type AsideOrder,
  type AsideProgress,
  CHANGE,
  type Change,
  CIB,
  type Cib,
  type ClusterStatus,
  COMMAND,
  type Command,
  type Decision,
  type Finding,
  FLAG,
  type Forecast,
  type Form,
  findingOfObstacle,
  hasShape,
  makeFinding,
  nullable,
  object,
  type Problem,
  type SchedulerInput,
  type Shape,
  TEXT,
} from "../core/model/index.ts";

// The model <-> messages, by the shapes of the model. The .proto files mirror it: a union by `kind`
// is a oneof of the same names; null, or a member that is left out, is an absent field.

/** A message as the loader gives and takes it: plain objects, camelCase names. */
export type ApiMessage = Readonly<Record<string, unknown>>;

/** The message of a value that has the shape. */
function encodeBy(shape: Shape, value: unknown): ApiMessage {
  return asObject(encode(shape, value));
}

function encode(shape: Shape, value: unknown): unknown {
  switch (shape.form) {
    case "nullable":
      return value === null ? undefined : encode(shape.of, value);
    case "list":
      return asList(value).map((each) => encode(shape.of, each));
    case "object":
      return encodeMembers(shape, asObject(value));
    case "union": {
      const kind = String(asObject(value)["kind"]);
      const inner = shape.kinds[kind];
      return inner === undefined ? {} : { [kind]: encode(inner, value) };
    }
    default:
      return value;
  }
}

function encodeMembers({ members }: ObjectForm, value: ApiMessage): ApiMessage {
  const fields = Object.entries(members).map(([name, member]): readonly [string, unknown] => {
    const inner = value[name];
    if (inner === undefined) return [name, undefined];
    if (member.form === "json") return [`${name}Json`, JSON.stringify(inner)];
    if (member.form === "attributeScore" && typeof inner === "object") {
      return [`${name}Attribute`, asObject(inner)["attribute"]];
    }
    return [name, encode(member, inner)];
  });
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
}

/** The value of a message. Fields that the shape does not know are left out. */
function decodeBy(shape: Shape, message: unknown): unknown {
  switch (shape.form) {
    case "nullable":
      return isAbsent(message) ? null : decodeBy(shape.of, message);
    case "list":
      return asList(message).map((each) => decodeBy(shape.of, each));
    case "object":
      return decodeMembers(shape, asObject(message));
    case "union": {
      const fields = asObject(message);
      const kind = String(fields["kind"]);
      const inner = Object.hasOwn(shape.kinds, kind) ? shape.kinds[kind] : undefined;
      return inner === undefined ? {} : decodeBy(inner, fields[kind]);
    }
    default:
      return message;
  }
}

function decodeMembers({ kind, members }: ObjectForm, message: ApiMessage): ApiMessage {
  const entries = Object.entries(members).map(([name, member]): readonly [string, unknown] => {
    const field = message[name];
    if (member.form === "json") return [name, parseJson(String(message[`${name}Json`]))];
    if (member.form === "attributeScore" && isAbsent(field)) {
      return [name, { attribute: message[`${name}Attribute`] ?? "" }];
    }
    const isLeftOut = member.isOptional === true && isAbsent(field);
    return [name, isLeftOut ? undefined : decodeBy(member, field)];
  });
  const known = entries.filter(([, value]) => value !== undefined);
  return { ...(kind === null ? {} : { kind }), ...Object.fromEntries(known) };
}

type ObjectForm = Form & { readonly form: "object" };

/** Lists and maps have no absent state of their own on the wire: there, empty is absent. */
function isAbsent(value: unknown): boolean {
  if (value === undefined || value === null) return true;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === "object" && Object.keys(value).length === 0;
}

const DECISION = object({
  what: TEXT,
  resource: nullable(TEXT),
  from: nullable(TEXT),
  to: nullable(TEXT),
  isBlocked: FLAG,
  reason: TEXT,
});

/** The message of a change. */
export function encodeChange(change: Change): ApiMessage {
  return encodeBy(CHANGE, change);
}

/** The change of a message, or null when this release does not know it. */
export function decodeChange(message: unknown): Change | null {
  return decodeKnown(CHANGE, message);
}

/** The message of a command. */
export function encodeCommand(command: Command): ApiMessage {
  return encodeBy(COMMAND, command);
}

/** The command of a message, or null when this release does not know it. */
export function decodeCommand(message: unknown): Command | null {
  return decodeKnown(COMMAND, message);
}

/** The order of a message, or null when this release does not know its cause. */
export function decodeAsideOrder(message: unknown): AsideOrder | null {
  return decodeKnown(ASIDE_ORDER, message);
}

/** The progress of a message. One that this release does not know counts as a refusal. */
export function decodeAsideProgress(message: ApiMessage): AsideProgress {
  const unknown = { phase: "refused", reason: "", text: String(message["text"]) } as const;
  return decodeKnown(ASIDE_PROGRESS, message) ?? { ...unknown, connections: 0 };
}

/**
 * The message of a configuration, with all names in sorted order. Two hosts that have the same
 * configuration may have got its values in different orders, because digests ignore the order.
 */
export function encodeCib(cib: Cib): ApiMessage {
  return encodeBy(CIB, parseJson(canonicalJson(cib)));
}

/** The configuration of a message that an agent sent. */
export function decodeCib(message: unknown): Cib {
  const cib = decodeKnown(CIB, message);
  assert(
    cib !== null,
    "configuration from the agent: holds what this release of lbctl cannot read",
  );
  return cib;
}

function decodeKnown<Value>(shape: Shape<Value>, message: unknown): Value | null {
  const value = decodeBy(shape, message);
  return hasShape(shape, value) ? value : null;
}

/** A finding of readiness as the API and the JSON of `lbctl` have it. */
type ReadinessMessage = Finding & Pick<Obstacle, "problem" | "remedy">;

function withReleasedNames(one: Finding): ReadinessMessage {
  return { ...one, problem: one.text, remedy: one.fix || one.lookAt };
}

/** The message of a status: apart from the findings of readiness, the model has the same fields. */
export function encodeStatus(status: ClusterStatus): ApiMessage {
  const readiness = status.readiness.map((one) => ({
    ...one,
    findings: one.findings.map(withReleasedNames),
  }));
  return { ...status, readiness } as unknown as ApiMessage;
}

/** The status of a message that an agent sent. It keeps the released names, for JSON. */
export function decodeStatus(message: unknown): ClusterStatus {
  const status = asObject(message) as unknown as ClusterStatus;
  const readiness = (status.readiness ?? []).map((one) => ({
    ...one,
    findings: one.findings.map((sent) => decodeReadiness(one.node, sent as ReadinessMessage)),
  }));
  const findings = (status.findings ?? []).map((one) => makeFinding(one.code, one.affects, one));
  return { ...status, readiness, findings };
}

function decodeReadiness(node: string, sent: ReadinessMessage): ReadinessMessage {
  const { resource, severity, problem, remedy, code, summary, lookAt, fixKind } = sent;
  const obstacle = { severity, problem, remedy, summary, onlyShows: !!lookAt };
  const finding = findingOfObstacle(node, resource, obstacle);
  return withReleasedNames({ ...finding, code, ...(fixKind && { fixKind }) });
}

/** The message of one decision of the scheduler. */
export function encodeDecision(decision: Decision): ApiMessage {
  return encodeBy(DECISION, decision);
}

/** The decision of a message that an agent sent. */
export function decodeDecision(message: unknown): Decision {
  return decodeBy(DECISION, message) as unknown as Decision;
}

/** The message of a forecast, which says what changes mean for running resources. */
export function encodeForecast({ anyway, absence }: Forecast): ApiMessage {
  return { anyway: anyway.map(encodeDecision), ...(absence === null ? {} : { absence }) };
}

/** The problems of a `ProblemList` message. */
export function decodeProblems(message: unknown): readonly Problem[] {
  return asList(asObject(message)["problems"]) as unknown as readonly Problem[];
}

// The conventions of the API that the .proto files do not cover.

/** Versions of the API's protocol that this release speaks. */
export const API_PROTOCOL = { min: 1, max: 1 } as const;

/**
 * Metadata of each call: the versions of the protocol that the client speaks, one value each, the
 * oldest first.
 */
export const PROTOCOL_METADATA = "lbcluster-protocol";

/** Trailing metadata of INVALID_ARGUMENT: a serialized `ProblemList`. */
export const PROBLEMS_METADATA = "lbcluster-problems-bin";

/** Problems that one answer carries at most: metadata has to stay small. */
export const PROBLEMS_MAX = 30;

/** The values that a client of this release sends in `PROTOCOL_METADATA`. */
export function spokenProtocols(): readonly string[] {
  const { min, max } = API_PROTOCOL;
  return Array.from({ length: max - min + 1 }, (_each, index) => String(min + index));
}

/** Null when the agent speaks one of the client's versions, else one line for people. */
export function checkProtocol(clientVersions: readonly string[], release: string): string | null {
  const { min, max } = API_PROTOCOL;
  const versions = clientVersions.filter((text) => /^[0-9]{1,6}$/.test(text)).map(Number);
  if (versions.some((version) => version >= min && version <= max)) return null;
  const spoken = min === max ? `${min}` : `${min} to ${max}`;
  const found = versions.length === 0 ? "no version" : `version ${versions.join(", ")}`;
  // lbctl always sends a version.
  const remedy =
    versions.length === 0
      ? `send the header "${PROTOCOL_METADATA}: ${max}"`
      : "install the same release of lbctl and lb-agent";
  // Clients of every release know this refusal by its first words.
  return `protocol of the client: ${found}, lb-agent ${release} speaks ${spoken}; ${remedy}`;
}

// The input of the scheduler in the API: JSON, because only programs of this release read it.

/** The text of an input. */
export function encodeSchedulerInput(input: SchedulerInput): string {
  return JSON.stringify(input);
}

/** The input of a text that an agent sent; null when there is none. */
export function decodeSchedulerInput(text: unknown): SchedulerInput | null {
  if (typeof text !== "string" || text === "") return null;
  // The agent of this host is trusted as much as its status is.
  return JSON.parse(text) as SchedulerInput;
}
