/** What this host remembers of certificates, beside its revisions. */

import {
  CERTIFICATE_DUTIES,
  type CertificateDuties,
  NO_DUTIES,
} from "../../agent/core/deployment/index.ts";
import type { CertificateChoice } from "../../base/index.ts";
import { openCertificateDuties, openCertificates } from "../../migrations/index.ts";
import type { SitePath } from "../../resource-agents/server-process/site-path.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import type { NamedCertificate } from "../plan/fit-certificate.ts";

const RECORD = "certificates.json";

export interface CertificateRecord {
  readonly choices: readonly CertificateChoice[];
  /** The certificate of each bundle after its last exchange. */
  readonly deployed: Readonly<Record<string, NamedCertificate>>;
  /** The digests of certbot's settings after they were last copied. */
  readonly settings: Readonly<Record<string, string>>;
  /** The certificates and keys of each server, for times when it refuses its configuration. */
  readonly paths: Readonly<Record<string, readonly SitePath[]>>;
  /** The bundles that were deployed here, and that a server has yet to load. */
  readonly unloaded: readonly string[];
  /** The last certificate of each lineage that both hosts have had. */
  readonly lineages: Readonly<Record<string, string>>;
  /** The lineages that this host has renewed itself since their adoption. */
  readonly issued: readonly string[];
  /** Texts for the status, each with the digest of the bundle that it is about. */
  readonly notices: Readonly<Record<string, { readonly text: string; readonly digest: string }>>;
}

const NO_RECORD: CertificateRecord = {
  ...{ choices: [], deployed: {}, settings: {}, paths: {}, unloaded: [] },
  ...{ lineages: {}, issued: [], notices: {} },
};

export function readRecord(store: RevisionStore): CertificateRecord {
  return store.readNamed(RECORD, openCertificates) ?? NO_RECORD;
}

export function changeRecord(store: RevisionStore, change: Partial<CertificateRecord>): void {
  store.writeNamed(RECORD, openCertificates, { format: 1, ...readRecord(store), ...change });
}

/** The operators' decisions for older certificates. */
export function readChoices(store: RevisionStore): readonly CertificateChoice[] {
  return readRecord(store).choices;
}

export function readDuties(store: RevisionStore): CertificateDuties {
  return store.readNamed(CERTIFICATE_DUTIES, openCertificateDuties) ?? NO_DUTIES;
}

export function changeDuties(store: RevisionStore, change: Partial<CertificateDuties>): void {
  const duties = { format: 1, ...readDuties(store), ...change };
  store.writeNamed(CERTIFICATE_DUTIES, openCertificateDuties, duties);
}
