/** The state of this host's certificates, from which an exchange is planned. */
import type { CertificateChoice } from "../../base/index.ts";
import { renewalFileOf } from "../../linux/certbot/index.ts";
import { explainRefusedPair, readText } from "../../linux/host-checks/index.ts";
import { withAuthority } from "../../migrations/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { realOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { type BundleState, isNew, type SettingsState } from "../plan/certificate-exchange.ts";
import type { SharedLineages } from "../plan/deleted-lineages.ts";
import type { NamedCertificate } from "../plan/fit-certificate.ts";
import { type Bundle, type Digests, isLineage, nameTexts, readBundle } from "./bundles.ts";
import { tryBundle } from "./handshake.ts";
import { digestSettings, type LocalSite, listPaths } from "./local-certificates.ts";
import { type CertificateRecord, readDuties, readRecord } from "./record.ts";
import { listShared } from "./shared-lineages.ts";
import { openRevisions, openVersions } from "./versions.ts";

/** `lineage`: the adoptable lineage that it is or comes from; "": none. */
export type SurveyedBundle = BundleState & {
  readonly lineage: string;
  readonly isLineage: boolean;
};

/** What one host tells the other. It has no key. */
export interface CertificateSurvey {
  readonly bundles: readonly SurveyedBundle[];
  readonly settings: SettingsState;
  readonly adopted: readonly string[];
  readonly choices: readonly CertificateChoice[];
  readonly paths: CertificateRecord["paths"];
  readonly sites: readonly string[];
  readonly lineages: SharedLineages;
  /** The host whose server loads new files first. */
  readonly first: string;
}

/** `theirs` are the peer's bundles, if they are known. */
export async function surveyCertificates(
  host: Host,
  site: LocalSite,
  { theirs, isCaller }: { readonly theirs?: Digests; readonly isCaller: boolean },
): Promise<CertificateSurvey> {
  const { store } = host;
  const [record, { owed, adopted }] = [readRecord(store), readDuties(store)];
  const findBefore = openDeployed(store, record);
  let testing: Promise<readonly string[]> | undefined;
  const test = () => (testing ??= Promise.all(site.servers.map(({ server }) => server.test())));
  const bundles: SurveyedBundle[] = [];
  for (const bundle of site.bundles) {
    const state = { ...readBundle(bundle), before: findBefore(bundle) };
    const { id, digest, certificate, before } = state;
    const { name = "" } = bundle.lineage ?? {};
    const lineage = site.reasons.get(name) === "" ? name : "";
    const isChanged =
      before === null
        ? isCaller && theirs === undefined
        : isNew(state) || ![undefined, certificate?.authority].includes(before.authority);
    const isTried = state.problem === "" && (isChanged || (theirs?.[id] ?? digest) !== digest);
    bundles.push({
      ...state,
      isPublished: lineage !== "" || owed[id] === digest,
      isAutomatic: bundle.isAutomatic,
      lineage,
      isLineage: isLineage(bundle),
      ...(isNew(state) && (await isUnread(site, bundle)) && { isUnread: true }),
      ...(isTried && {
        trial: await tryBundle(bundle, readText),
        problem: await explainLocked(bundle, test),
      }),
    });
  }
  const hasRenewals = site.adoptable.some(({ name }) => readText(renewalFileOf(name)) !== "");
  return {
    bundles,
    settings: { now: digestSettings(site), before: record.settings, hasRenewals },
    adopted,
    choices: record.choices,
    paths: listPaths(site),
    sites: await listSites(site),
    lineages: listShared(store, site),
    first: chooseFirst(host, site),
  };
}

/** Returns a function that finds the certificate that a bundle had at its last deployment. */
export function openDeployed(store: RevisionStore, { deployed }: CertificateRecord) {
  const readInForce = openRevisions(store, "inForce");
  let listVersions: ReturnType<typeof openVersions> | undefined;
  return (bundle: Bundle): NamedCertificate | null => {
    const recorded = deployed[bundle.id];
    if (recorded === undefined) return nameTexts(bundle, readInForce(bundle.chain)[0] ?? {});
    return withAuthority(recorded, () => {
      listVersions ??= openVersions(store);
      return listVersions(bundle).map(({ certificate }) => certificate);
    });
  };
}

/** The names of the servers' virtual hosts. */
export async function listSites({ servers }: LocalSite): Promise<readonly string[]> {
  const needs = await Promise.all(servers.map(({ server }) => server.readNeeds()));
  return needs.flatMap((one) => one?.sites ?? []);
}

async function isUnread({ servers }: LocalSite, { chain }: Bundle): Promise<boolean> {
  const files = new Set(chain.map(realOf));
  for (const { server, paths } of servers) {
    const own = pathsOf(paths, "certificate").filter((path) => files.has(realOf(path)));
    if (own.length > 0 && (await server.findUnread(own)).paths.length > 0) return true;
  }
  return false;
}

/** Only the server's own test knows whether it has the pass phrase of a key. */
async function explainLocked({ pair }: Bundle, test: () => Promise<readonly string[]>) {
  const cause = explainRefusedPair(pair);
  if (cause === "" || (await test()).every((problem) => problem === "")) return "";
  return `${cause}, and the server's test fails; expected a key without one`;
}

/**
 * A running standby goes first. Otherwise the server with the clients does, and the other host
 * keeps the former files until then, so that it can take over.
 */
function chooseFirst({ node, peer }: Host, { servers }: LocalSite): string {
  const rank = (one: string): number => {
    const running = servers.filter(({ cluster }) => cluster.runsOn.includes(one));
    if (running.length === 0) return 2;
    return running.some(({ cluster }) => cluster.holders.includes(one)) ? 1 : 0;
  };
  return rank(node) < rank(peer) ? node : peer;
}
