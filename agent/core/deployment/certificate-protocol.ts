/** The requests of `lbctl certificate`, and what `lb-deploy` leaves for the agent. */
import { SERVERS, serverNamed } from "../../../base/index.ts";
import {
  type Cib,
  listPrimitives,
  type NodeName,
  type ResourceId,
  renderResourceAgentName,
} from "../model/index.ts";
import type { DeployedServer } from "./deploy-protocol.ts";

/** The file in the folder of revisions that has the `CertificateDuties`. */
export const CERTIFICATE_DUTIES = "certificate-duties.json";
/** The file beside it that exists while a certificate and its key are being replaced. */
export const OPEN_CERTIFICATES = "certificates-open.json";

/** The first line of a client of `lb-deploy`. The answer is one `CertificateReport`. */
export interface CertificateRequest {
  readonly kind: "certificates";
  /** The servers among the resources. */
  readonly resources: readonly ResourceId[];
  /**
   * `command`: deploy all of this host's certificates. The others copy only adopted renewals and
   * what the peer has missed: after a run of certbot, for `init` and `join`, or for the agent.
   */
  readonly cause: "command" | "renewal" | "adoption" | "background";
  /** Who has typed the command, for the timeline. */
  readonly by?: string;
  /** Change nothing, and report the plan or the certificates. */
  readonly shows?: "plan" | "list";
  readonly allowsOlder?: boolean;
  readonly isForced?: boolean;
  /** Go back first. `to` is the start of a fingerprint; "": the one before. */
  readonly rollback?: { readonly name: string; readonly to: string };
}

/** A certificate of this host, for `lbctl certificate list`. */
export interface ListedCertificate {
  readonly path: string;
  readonly fingerprint: string;
  readonly about: string;
  readonly renewal: string;
  /** Those that a rollback can bring, the latest first. */
  readonly kept: readonly { readonly fingerprint: string; readonly about: string }[];
}

/** The result of a request, in lines for people. */
export interface CertificateReport {
  readonly kind: "certificates";
  readonly lines: readonly string[];
  readonly warnings: readonly string[];
  /** Bad input; nothing was changed. */
  readonly refusals: readonly string[];
  readonly failures: readonly string[];
  /** The exchange did not reach its end: other work was in the way, or a step has failed. */
  readonly isPutOff?: true;
  readonly isAborted?: true;
  readonly listed?: readonly ListedCertificate[];
}

/** What the agent has to do about certificates while `lb-deploy` does not run. */
export interface CertificateDuties {
  /** certbot's lineages that only the host with the address renews. */
  readonly adopted: readonly string[];
  /** Lineages that came from the peer. They are paused here if no server uses them. */
  readonly brought: readonly string[];
  readonly unused: readonly string[];
  /** Lineages that need no address, and that this host has renewed. */
  readonly renewedByDns: readonly string[];
  /** The stamps of the files whose change calls for an exchange. */
  readonly watched: Readonly<Record<string, string | null>>;
  /** The bundles that the peer has missed, with the digests that were deployed. */
  readonly owed: Readonly<Record<string, string>>;
  /** True: a reload was held back or a step was interrupted, so the exchange has to be repeated. */
  readonly isUnfinished: boolean;
  /** For the status. `isNotice`: nothing is left to deploy, but an operator should know of it. */
  readonly troubles: readonly {
    readonly text: string;
    readonly fix: string;
    readonly isNotice?: true;
  }[];
}

/** The duties of a host that has never exchanged certificates. */
export const NO_DUTIES: CertificateDuties = {
  adopted: [],
  brought: [],
  unused: [],
  renewedByDns: [],
  watched: {},
  owed: {},
  isUnfinished: false,
  troubles: [],
};

/** The resources whose certificates are known, with the names of their servers. */
export function listCertificateServers(cib: Cib) {
  return listPrimitives(cib).flatMap(({ id, agent }) => {
    const type = renderResourceAgentName(agent);
    return SERVERS.flatMap(({ name }) => (serverNamed(name).agent === type ? { id, name } : []));
  });
}

/**
 * The lineages that a host must not renew now: those that the other host serves and can renew.
 * Without addresses, a running server decides who serves.
 */
export function listPaused(
  { adopted, unused, renewedByDns }: CertificateDuties,
  node: NodeName,
  servers: readonly Pick<DeployedServer, "addresses" | "holders" | "runsOn" | "peerCannotRenew">[],
): readonly string[] {
  const renews = servers.some(
    ({ addresses, holders, runsOn, peerCannotRenew }) =>
      peerCannotRenew || (addresses.length > 0 ? holders : runsOn).includes(node),
  );
  if (renews || servers.length === 0) return unused;
  const free = new Set(renewedByDns);
  return [...adopted.filter((name) => !free.has(name)), ...unused];
}
