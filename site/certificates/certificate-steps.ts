/** The steps of an exchange that each host does for itself, whichever host leads. */
import { existsSync } from "node:fs";
import { byPath } from "../../agent/core/deployment/index.ts";
import { isAdopting, isCertbotRunning, renewalFileOf } from "../../linux/certbot/index.ts";
import { fetchRevision, type Host } from "../deploy/deploy-host.ts";
import { Stopped } from "../files/stopped.ts";
import { type Digests, readBundle } from "./bundles.ts";
import type { Loaded } from "./load-certificates.ts";
import { type Asked, digestSettings, type LocalSite, readSite } from "./local-certificates.ts";
import { installParcel, type Parcel, packFiles, packFormer } from "./parcels.ts";
import { changeDuties, changeRecord, readDuties, readRecord } from "./record.ts";
import { type Settling, settle } from "./settle-exchange.ts";
import { type CertificateSurvey, surveyCertificates } from "./survey-certificates.ts";
import { keepVersions, readStored } from "./versions.ts";

/** The input and the result of each step. */
export interface Steps {
  /** `theirs`: the peer's bundles. Those that differ here are tried in a handshake. */
  readonly survey: [{ readonly theirs?: Digests }, CertificateSurvey];
  readonly pack: [{ readonly digests: Digests; readonly settings: readonly string[] }, Parcel];
  readonly install: [
    { readonly digests: Digests; readonly parcel: Parcel; readonly lineages: readonly string[] },
    null,
  ];
  /** Only the leader does this one: it keeps the peer's files as its own former ones. */
  readonly remember: [{ readonly parcel: Parcel }, null];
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
} = { survey: surveyCertificates, pack, install, remember, settle };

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
export async function install(
  host: Host,
  site: LocalSite,
  call: StepCall<"install">,
): Promise<null> {
  const { store } = host;
  // No server reads certbot's settings.
  const tested = Object.keys(call.digests).length > 0 ? site.servers : [];
  const test = () => Promise.all(tested.map(({ server }) => server.test()));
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

async function remember({ store }: Host, site: LocalSite, call: StepCall<"remember">) {
  const files = byPath(store.readFiles(call.parcel.files));
  keepVersions(store, site.bundles, (path) => readStored(store, files, path));
  return null;
}

function expectBundles({ bundles }: LocalSite, digests: Digests) {
  const named = bundles.filter(({ id }) => id in digests);
  if (named.some((one) => readBundle(one).digest !== digests[one.id])) throw new Stopped("changed");
  return named;
}
