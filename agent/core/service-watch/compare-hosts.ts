/** Compares the standings of the two hosts. Only a difference counts against a host. */
import { compareText } from "../../../base/index.ts";
import {
  ADDRESS_ONLY,
  type Standing,
  SUBJECT_KINDS,
  type Subject,
  subjectKey,
} from "../model/index.ts";
import { gradeOf } from "./tracks.ts";

/** The standings of one node, by the keys of their subjects. */
export type View = ReadonlyMap<string, Standing>;

/** Something that keeps a host from serving clients. */
export interface Fault {
  readonly standing: Standing;
  /** True when the other host has the same fault. */
  readonly isShared: boolean;
  /** True when both hosts have just shown that it fails here and works there. */
  readonly isProven: boolean;
}

/** Kinds that a host can only say of itself. A host that says nothing has no such fault. */
const OWN_KINDS: ReadonlySet<Subject["kind"]> = new Set([
  "link",
  "workers",
  "deepCheck",
  "clients",
]);

/** The faults of the host whose view is `own`, causes before their effects. */
export function listFaults(own: View, other: View): readonly Fault[] {
  const local = [...own.values()].flatMap((one) => (isWay(one) ? [] : judgeOwn(one, own, other)));
  const ways = [...other.values()].flatMap((one) => (isWay(one) ? judgeWay(one, own, other) : []));
  const order = ({ standing }: Fault): number => SUBJECT_KINDS.indexOf(standing.subject.kind);
  const key = ({ standing }: Fault): string => subjectKey(standing.subject);
  return [...local, ...ways].toSorted((a, b) => order(a) - order(b) || compareText(key(a), key(b)));
}

/**
 * The fault for which clients would be served better by the other host; null: that is not proven.
 * The other host must have no fault of its own, so that the service never swaps one for another.
 */
export function findReasonToLeave(own: View, other: View): Standing | null {
  const proven = listFaults(own, other).filter(({ isProven }) => isProven);
  // Dropped clients alone move the service only once in a while, so any other proof goes first.
  const reason = proven.find(({ standing }) => standing.subject.kind !== "clients") ?? proven[0];
  if (reason === undefined || listFaults(other, own).some(({ isShared }) => !isShared)) return null;
  const there = [...other.values()].filter((one) => !isWay(one));
  const mayFail = there.some(({ certainty }) => certainty === "failing");
  const works = [...there, ...[...own.values()].filter(isWay)].some(isProvenGood);
  return works && !mayFail ? reason.standing : null;
}

/** Keys of this node's subjects that are worth close questions, the most urgent first. */
export function listSuspects(own: View, other: View): readonly string[] {
  const all = [...own.values(), ...other.values()];
  const withCertainty = (wanted: Standing["certainty"]) =>
    all.filter(({ certainty }) => certainty === wanted);
  const faults = [...listFaults(own, other), ...listFaults(other, own)];
  const suspects = [
    ...faults.filter(({ isShared }) => !isShared).map(({ standing }) => standing),
    ...withCertainty("failing"),
    ...faults.map(({ standing }) => standing),
    // Clients may yet be shut out, when the cause reaches them too.
    ...[...listBlindSpots(own, other), ...listBlindSpots(other, own)].filter(
      ({ outcome }) => outcome !== "unsent",
    ),
    ...withCertainty("doubted"),
  ];
  const keyOf = ({ subject }: Standing): string => {
    const key = subjectKey(subject);
    return own.has(key) ? key : subjectKey(counterpartOf(subject));
  };
  const withWay = (one: Standing): readonly Standing[] =>
    one.subject.kind === "clients" && gradeOf(one) === 2
      ? [one, { ...one, subject: { ...one.subject, kind: "wayBack" } }]
      : [one];
  return [...new Set(suspects.flatMap(withWay).map(keyOf))];
}

/** Questions of the host with the view `own` that fail for a reason that clients do not share. */
export function listBlindSpots(own: View, other: View): readonly Standing[] {
  return [...own.values()].filter((one) => {
    const back = isWay(one) ? other.get(subjectKey(counterpartOf(one.subject))) : undefined;
    if (back === undefined || gradeOf(one) < 2 || gradeOf(back) === 2) return false;
    return (
      one.outcome === "unsent" ||
      (one.outcome !== "stalled" && areClientsServed(other, one.subject))
    );
  });
}

/** True while the host with this view sees real clients served at the port of a way. */
export function areClientsServed(view: View, way: Subject): boolean {
  return view.get(subjectKey({ ...way, kind: "clients" }))?.outcome === "ok";
}

/** The subject under which the other node asks the same question. */
export function counterpartOf(subject: Subject): Subject {
  if (subject.kind === "wayIn") return { ...subject, kind: "wayBack" };
  return subject.kind === "wayBack" ? { ...subject, kind: "wayIn" } : subject;
}

/** True for a question that one host asks of the other. */
export function isWay({ subject }: Pick<Standing, "subject">): boolean {
  return subject.kind === "wayIn" || subject.kind === "wayBack";
}

function judgeOwn(standing: Standing, own: View, other: View): readonly Fault[] {
  const grade = gradeOf(standing);
  if (grade === 0) return [];
  const twin = other.get(subjectKey(standing.subject));
  if (OWN_KINDS.has(standing.subject.kind)) {
    if (grade < 2) return [];
    const isProven = standing.certainty === "proven" && isUntouched(standing.subject, own, other);
    return [{ standing, isShared: twin !== undefined && gradeOf(twin) === 2, isProven }];
  }
  // A twin whose last answers are bad is no better: it may only have begun to ask later.
  if (twin !== undefined && gradeOf(twin) < grade && twin.certainty !== "failing") {
    // A page may be missing on purpose, and the standby may have been given it first.
    const isServing = [...own.values()].some(({ subject }) => subject.kind === "wayBack");
    if (grade === 1 && isServing && !standing.wasBetter) return [];
    const isProven = standing.certainty === "proven" && twin.certainty === "proven";
    return [{ standing, isShared: false, isProven }];
  }
  // An answer that neither host has ever bettered is how the service was set up.
  const isNews = standing.wasBetter || twin?.wasBetter === true || isAllDown(standing, own);
  const isShared = twin !== undefined;
  return grade === 2 && isNews ? [{ standing, isShared, isProven: false }] : [];
}

/** True when the other host shows no sign of a fault that a host can only say of itself. */
function isUntouched(subject: Subject, own: View, other: View): boolean {
  if (subject.kind === "clients") {
    // The other host has no clients to drop, so its port has to be open to this host at least.
    const back = own.get(subjectKey({ ...subject, kind: "wayBack" }));
    return back !== undefined && isProvenGood(back);
  }
  const twin = other.get(subjectKey(subject));
  return twin === undefined || (subject.kind === "workers" && isProvenGood(twin));
}

/** True when a server answers with errors and reaches none of its members. */
function isAllDown({ subject }: Standing, view: View): boolean {
  const [groups, pages] = [listOf(view, "members", subject), listOf(view, "page", subject)];
  const isDown = (one: Standing): boolean => gradeOf(one) === 2;
  return groups.length > 0 && groups.every(isDown) && pages.some(isDown);
}

/** Judges the other host's question to this one. Each such question has two ends to blame. */
function judgeWay(standing: Standing, own: View, other: View): readonly Fault[] {
  const { subject, outcome } = standing;
  if (gradeOf(standing) < 2 || outcome === "unsent") return [];
  // The host's own questions explain it, and say more.
  const pages = listOf(own, "page", subject).filter((one) => one.subject.port === subject.port);
  if (pages.some(explainsWay)) return [];
  // The files may name a port that the server opens only at its next reload.
  if (outcome === "refused" && pages.length === 0 && !standing.wasBetter) return [];
  const isCutOff = [...other.values()].some(
    (one) => isOfNetwork(one) && judgeOwn(one, other, own).some(({ isShared }) => !isShared),
  );
  if (isCutOff) return [];
  const back = own.get(subjectKey(counterpartOf(subject)));
  if (back === undefined) return judgeLostPort(standing, pages, other);
  // Both firewalls open the port for the service's address alone, which the standby does not have.
  if (back.detail === ADDRESS_ONLY && !standing.wasBetter) return [];
  const isShared = gradeOf(back) === 2 && back.outcome !== "unsent";
  if (isShared && !standing.wasBetter && !back.wasBetter) return [];
  if (outcome === "stalled") {
    const isProven = standing.certainty === "proven" && isProvenGood(back);
    return [{ standing, isShared, isProven: isProven && pages.some(isProvenGood) }];
  }
  if (areClientsServed(own, subject)) return [];
  const clients = own.get(subjectKey({ ...subject, kind: "clients" }));
  const isProven = [standing, clients].every((one) => one?.certainty === "proven");
  return [{ standing, isShared, isProven: isProven && isProvenGood(back) }];
}

/**
 * Judges a port that the serving host no longer asks about, because its files have lost it. A
 * standby is not judged so: it is the first to get a change that removes a port on purpose.
 */
function judgeLostPort(standing: Standing, pages: readonly Standing[], other: View): Fault[] {
  const { subject, outcome, wasBetter, certainty } = standing;
  const twins = listOf(other, "page", subject).filter((one) => one.subject.port === subject.port);
  const isLost = subject.kind === "wayIn" && outcome === "refused" && wasBetter;
  if (!isLost || pages.length > 0 || !twins.some((one) => gradeOf(one) < 2)) return [];
  return [{ standing, isShared: false, isProven: certainty === "proven" }];
}

/** A page that was always cut off wants a client certificate, for example, and explains nothing. */
function explainsWay(page: Standing): boolean {
  const isIntended = page.outcome === "cut" && !page.wasBetter;
  return gradeOf(page) === 2 && page.outcome !== "serverError" && !isIntended;
}

/** Faults of the network also break questions between the hosts, in both directions. */
function isOfNetwork({ subject, outcome }: Standing): boolean {
  return subject.kind === "gateway" || subject.kind === "largePackets" || outcome === "lossy";
}

function isProvenGood(standing: Standing): boolean {
  return standing.certainty === "proven" && gradeOf(standing) < 2;
}

function listOf(view: View, kind: Subject["kind"], { resource }: Subject): readonly Standing[] {
  return [...view.values()].filter(
    ({ subject }) => subject.kind === kind && subject.resource === resource,
  );
}
