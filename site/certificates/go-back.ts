/** Lists this host's certificates with their earlier versions, and puts one of those in place. */

import type { CertificateRequest, ListedCertificate } from "../../agent/core/deployment/index.ts";
import { quote } from "../../base/index.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { covers, explainUnfit } from "../plan/fit-certificate.ts";
import { type Bundle, readBundle } from "./bundles.ts";
import type { LocalSite } from "./local-certificates.ts";
import { installParcel } from "./parcels.ts";
import { listSites } from "./survey-certificates.ts";
import { keepVersions, openVersions, packVersion } from "./versions.ts";

/** For `lbctl certificate list`. */
export function listCertificates({ store }: Host, site: LocalSite): readonly ListedCertificate[] {
  const versionsOf = openVersions(store);
  return site.bundles.map((bundle) => {
    const { certificate, problem } = readBundle(bundle);
    const reason = site.reasons.get(bundle.lineage?.name ?? "");
    const how = reason === "" ? "on the host with the address" : `not adopted: ${reason}`;
    const kept = versionsOf(bundle)
      .map(({ certificate: { fingerprint, about } }) => ({ fingerprint, about }))
      .filter(({ fingerprint }) => fingerprint !== certificate?.fingerprint);
    const { fingerprint = "", about = problem } = certificate ?? {};
    const renewal = reason === undefined ? "" : `certbot, ${how}`;
    return { path: bundle.id, fingerprint, about, renewal, kept };
  });
}

/** Changes all files that have the named certificate, or returns the reason for changing none. */
export async function goBack(host: Host, site: LocalSite, request: CertificateRequest) {
  const { name = "", to = "" } = request.rollback ?? {};
  const found = findNamed(site, name);
  if (typeof found === "string") return found;
  const { present, bundles } = found;
  const known = bundles.map(openVersions(host.store));
  const target = known
    .flat()
    .map(({ certificate }) => certificate)
    .filter(({ fingerprint }) => fingerprint !== present.fingerprint && fingerprint.startsWith(to))
    .sort((a, b) => b.validFromMs - a.validFromMs)
    .find(({ validFromMs }) => to !== "" || validFromMs <= present.validFromMs);
  const versions = known.map((all) =>
    all.find((one) => one.certificate.fingerprint === target?.fingerprint),
  );
  if (target === undefined || versions.includes(undefined)) {
    const wanted = to === "" ? "earlier certificate" : `other certificate ${to}`;
    const path = bundles[versions.indexOf(undefined)]?.id;
    return `${path}: this host has no ${wanted}; see: lbctl certificate list`;
  }
  const sites = await listSites(site);
  const unfit = request.isForced ? "" : explainUnfit(target, present, { nowMs: Date.now(), sites });
  if (unfit !== "") return `the earlier certificate of ${name}: ${unfit}`;
  const only = bundles.map(({ id }) => id);
  const lines = only.flatMap((id) => [`${id}:`, `  -${present.about}`, `  +${target.about}`]);
  if (request.shows === "plan") return { only, lines };
  keepVersions(host.store, bundles);
  const parcels = bundles.map((one, at) => packVersion(host.store, one, versions[at]?.texts ?? {}));
  for (const parcel of parcels) installParcel(host, parcel);
  return { only, lines };
}

function findNamed(site: LocalSite, name: string) {
  const all = site.bundles.flatMap((bundle) => {
    const { certificate } = readBundle(bundle);
    return certificate === null ? [] : [{ bundle, certificate }];
  });
  const hasPath = ({ id, files }: Bundle): boolean => [id, `${id}/`, ...files].includes(name);
  const named = all.filter((one) => hasPath(one.bundle) || covers(one.certificate.names, name));
  const present = named[0]?.certificate;
  if (present === undefined)
    return `certificate ${quote(name)}: expected a host name or a path of "lbctl certificate list"`;
  const same = all.filter(({ certificate }) => certificate.fingerprint === present.fingerprint);
  if (named.every((one) => same.includes(one)))
    return { present, bundles: same.map(({ bundle }) => bundle) };
  const paths = named.map(({ bundle }) => bundle.id).join(", ");
  return `certificate ${quote(name)}: fits several; expected one of ${paths}`;
}
