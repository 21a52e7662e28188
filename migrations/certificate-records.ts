/** The records of certificates in the folder of revisions. */
import { type CertificateDuties, NO_DUTIES } from "../agent/core/deployment/index.ts";
import {
  COUNT,
  FLAG,
  list,
  mapOf,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
  VALUES,
} from "../agent/core/model/index.ts";
import type { NamedCertificate } from "../site/plan/fit-certificate.ts";
import { type Opened, openChecked, TEXTS, TRUE, upgraded } from "./opened.ts";
import { SCOPE, SITE_PATH } from "./site-shapes.ts";

const DATED = { fingerprint: TEXT, validFromMs: NUMBER, validToMs: NUMBER };
const RECORD = object({
  choices: list(object({ chosen: TEXT, over: object(DATED), number: COUNT })),
  deployed: mapOf(object({ ...DATED, names: TEXTS, about: TEXT, authority: optional(TEXT) })),
  settings: VALUES,
  paths: mapOf(list(SITE_PATH)),
  unloaded: TEXTS,
  lineages: optional(VALUES),
  issued: optional(TEXTS),
  notices: optional(mapOf(object({ text: TEXT, digest: TEXT }))),
});

/** `certificates.json`. That of 0.5.0 has no lineages and no notices. */
export function openCertificates(file: string, stored: unknown) {
  return upgraded(openChecked(file, stored, RECORD), (old) => ({
    ...{ lineages: {}, issued: [], notices: {} },
    ...old,
  }));
}

/** A certificate of that record. 0.5.0 has recorded no authority, but has kept the files. */
export function withAuthority(
  recorded: NamedCertificate,
  listKept: () => readonly NamedCertificate[],
): NamedCertificate {
  if (recorded.authority !== undefined) return recorded;
  return listKept().find(({ fingerprint }) => fingerprint === recorded.fingerprint) ?? recorded;
}

/** The troubles that an exchange has left. */
export const TROUBLES = list(object({ text: TEXT, fix: TEXT, isNotice: optional(TRUE) }));

const DUTIES = object({
  adopted: TEXTS,
  brought: TEXTS,
  unused: TEXTS,
  renewedByDns: optional(TEXTS),
  watched: mapOf(nullable(TEXT)),
  owed: VALUES,
  isUnfinished: FLAG,
  troubles: TROUBLES,
});

/** `certificate-duties.json`. That of 0.5.0 has no `renewedByDns`. */
export function openCertificateDuties(file: string, stored: unknown): Opened<CertificateDuties> {
  return upgraded(openChecked(file, stored, DUTIES), (old) => ({ ...NO_DUTIES, ...old }));
}

const HISTORY = mapOf(list(VALUES));

/** `certificate-history.json`: for each bundle, the texts of its earlier versions by path. */
export function openCertificateHistory(file: string, stored: unknown) {
  return openChecked(file, stored, HISTORY);
}

/** A `Parcel`. */
export const PARCEL = object({ scope: SCOPE, files: TEXT, gone: TEXTS });

/** `certificates-open.json`: the files that are being installed. */
export function openCertificateParcel(file: string, stored: unknown) {
  return openChecked(file, stored, PARCEL);
}
