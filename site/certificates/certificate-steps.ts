/** The steps of an exchange that each host does for itself, whichever host leads. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { type CertificateDuties, listPaused } from "../../agent/core/deployment/index.ts";
import type { CertificateChoice } from "../../base/index.ts";
import {
  HOOK_FILE,
  isAdopting,
  isCertbotRunning,
  pauseRenewals,
  RENEWAL_FOLDER,
  renewalFileOf,
} from "../../resource-agents/certbot/index.ts";
import { stampFiles } from "../../resource-agents/host-checks/index.ts";
import { fetchRevision, type Host } from "../deploy/deploy-host.ts";
import { Stopped } from "../files/stopped.ts";
import { isLineage, readBundle } from "./bundles.ts";
import { type Loaded, loadCertificates } from "./load-certificates.ts";
import { installParcel, type Parcel, packFiles, packFormer } from "./parcels.ts";
import { changeDuties, changeRecord, readDuties, readRecord } from "./record.ts";
import {
  type Asked,
  type CertificateSurvey,
  digestSettings,
  type LocalSite,
  listPaths,
  readSite,
  surveyCertificates,
} from "./survey-certificates.ts";
import { keepVersions, packSetBack } from "./versions.ts";

/** The digests of bundles by id, as the leader has seen them. A host refuses a stale decision. */
export type Digests = Readonly<Record<string, string>>;

/** The outcome of an exchange for one host. */
export interface Settling {
  /** The bundles that count as deployed. */
  readonly deployed: readonly string[];
  /** Those of them that the servers are to load, if they have not yet. */
  readonly loaded: readonly string[];
  /** All bundles, as they should be now. */
  readonly digests: Digests;
  readonly choices: readonly CertificateChoice[];
  /** Null: the peer has taken no part. */
  readonly shared: {
    readonly adopted: readonly string[];
    readonly hasSameSettings: boolean;
  } | null;
  /** True: further hooks of certbot may follow. */
  readonly isInHook: boolean;
  readonly troubles: CertificateDuties["troubles"];
}

/** The input and the result of each step. */
export interface Steps {
  readonly survey: [object, CertificateSurvey];
  readonly pack: [{ readonly digests: Digests; readonly settings: readonly string[] }, Parcel];
  readonly install: [
    { readonly digests: Digests; readonly parcel: Parcel; readonly lineages: readonly string[] },
    null,
  ];
  readonly settle: [Settling, Loaded];
}

/** `isCaller`: the command or certbot's hook runs on this host. */
export type StepCall<Step extends keyof Steps = keyof Steps> = Asked & {
  readonly step: Step;
  readonly isCaller: boolean;
} & Steps[Step][0];

const STEPS: {
  readonly [Step in keyof Steps]: (
    host: Host,
    site: LocalSite,
    call: StepCall<Step>,
  ) => Promise<Steps[Step][1]>;
} = { survey: surveyCertificates, pack, install, settle };

/** Throws `busy` while certbot changes the files, unless certbot itself may be the caller. */
export async function runStep<Step extends keyof Steps>(
  host: Host,
  call: StepCall<Step>,
): Promise<Steps[Step][1]> {
  const step: Step = call.step;
  if (!call.isCaller && isAdopting() && isCertbotRunning()) throw new Stopped("busy", "certbot");
  return STEPS[step](host, await readSite(host, call), call);
}

async function pack({ store }: Host, site: LocalSite, call: StepCall<"pack">): Promise<Parcel> {
  const bundles = expectBundles(site, call.digests);
  const own = { ...readRecord(store).settings, ...digestSettings(site) };
  return packFiles(store, {
    files: [
      ...bundles.flatMap(({ files }) => files),
      ...call.settings.filter((path) => path in own),
    ],
    trees: bundles.flatMap(({ trees }) => trees),
  });
}

/** Takes the files back if they make a server fail its test. */
async function install(host: Host, site: LocalSite, call: StepCall<"install">): Promise<null> {
  const { store } = host;
  const test = () => Promise.all(site.servers.map(({ server }) => server.test()));
  await fetchRevision(host, call.parcel.files);
  const before = await test();
  keepVersions(
    store,
    expectBundles(site, call.digests).filter((one) => readBundle(one).problem === ""),
  );
  const former = packFormer(store, call.parcel);
  const { adopted, brought } = readDuties(store);
  const added = call.lineages.filter(
    (name) => !adopted.includes(name) && !existsSync(renewalFileOf(name)),
  );
  changeDuties(store, { brought: [...new Set([...brought, ...added])] });
  changeRecord(store, {
    unloaded: [...new Set([...readRecord(store).unloaded, ...Object.keys(call.digests)])],
  });
  installParcel(host, call.parcel);
  const problem = (await test()).find((text, at) => text !== "" && before[at] === "");
  if (problem === undefined) return null;
  installParcel(host, former);
  throw new Stopped("testFailed", problem);
}

/** Records the outcome, and has the servers load it. */
async function settle(host: Host, site: LocalSite, call: StepCall<"settle">): Promise<Loaded> {
  const { store } = host;
  const { shared, digests, choices } = call;
  const [record, duties] = [readRecord(store), readDuties(store)];
  const steady = site.bundles.filter((one) => readBundle(one).digest === digests[one.id]);
  const bundles = steady.filter(({ id }) => call.deployed.includes(id));
  for (const bundle of bundles.filter(isLineage)) {
    const isMoved =
      readBundle(bundle).certificate?.fingerprint !== record.deployed[bundle.id]?.fingerprint;
    const parcel = isMoved ? packSetBack(store, bundle) : null;
    if (parcel !== null) installParcel(host, parcel);
  }
  const states = bundles.map(readBundle);
  const deployed = Object.fromEntries(
    states.flatMap(({ id, certificate }) => (certificate ? [[id, certificate]] : [])),
  );
  const due = bundles.filter(({ id }) => call.loaded.includes(id) || record.unloaded.includes(id));
  const stale = findStaleCopies(site);
  keepVersions(store, bundles);
  changeRecord(store, {
    choices,
    deployed: { ...record.deployed, ...deployed },
    paths: listPaths(site),
    unloaded: due.map(({ id }) => id),
    ...(shared?.hasSameSettings && { settings: digestSettings(site) }),
  });
  changeDuties(store, {
    adopted:
      shared === null
        ? duties.adopted.filter((name) => site.reasons.has(name))
        : isAdopting()
          ? shared.adopted
          : [],
    unused: duties.brought.filter((name) => !site.reasons.has(name)),
    owed: shared === null ? Object.fromEntries(states.map(({ id, digest }) => [id, digest])) : {},
    troubles: [...call.troubles, ...(call.isInHook ? [] : stale)],
    watched: Object.fromEntries(stampFiles(listWatched(host, site))),
    isUnfinished: true,
  });
  const clusters = await Promise.all(call.resources.map((id) => host.link.describe(id)));
  await pauseRenewals(listPaused(readDuties(store), host.node, clusters));
  const loaded = await loadCertificates(host, site, {
    due,
    deployed: bundles,
    isCaller: call.isCaller,
  });
  if (loaded.failures.length > 0) return loaded;
  changeRecord(store, { unloaded: [] });
  changeDuties(store, {
    isUnfinished: steady.length < site.bundles.length || (call.isInHook && stale.length > 0),
  });
  return loaded;
}

function expectBundles({ bundles }: LocalSite, digests: Digests) {
  const named = bundles.filter(({ id }) => id in digests);
  if (named.some((one) => readBundle(one).digest !== digests[one.id])) throw new Stopped("changed");
  return named;
}

/** A deployment may add a lineage, and a hook that runs after ours may build a server's file. */
function listWatched({ store }: Host, site: LocalSite): readonly string[] {
  if (!isAdopting()) return [];
  const files = site.bundles.flatMap(({ lineage, pair }) =>
    lineage ? [pair.certificateFile, pair.keyFile ?? pair.certificateFile] : [],
  );
  const hooks = ["pre", "deploy", "post"].map((when) => `${dirname(dirname(HOOK_FILE))}/${when}`);
  return [
    ...files,
    ...Object.keys(digestSettings(site)),
    ...hooks,
    HOOK_FILE,
    RENEWAL_FOLDER,
    store.listsFolder,
  ];
}

/** Files that a hook should have rebuilt. */
function findStaleCopies(site: LocalSite): CertificateDuties["troubles"] {
  const leaves = new Map(site.bundles.map((one) => [one.id, readBundle(one).certificate]));
  const issuedAtMs = (id: string): number => leaves.get(id)?.validFromMs ?? 0;
  return site.bundles.flatMap(({ id, lineage }) => {
    const isStale =
      lineage && site.reasons.get(lineage.name) === "" && issuedAtMs(id) < issuedAtMs(lineage.live);
    const text = `${id} is older than certbot's certificate. Rebuild it in a deploy hook`;
    return isStale ? [{ text, fix: "" }] : [];
  });
}
