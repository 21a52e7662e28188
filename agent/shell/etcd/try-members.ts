/** One check of an etcd that is about to become the witness. */

import type { WitnessConfig } from "../../core/model/index.ts";
import type { WitnessKeys, WitnessTrial } from "../../wire/index.ts";
import { AddressBook } from "./address-book.ts";
import { checkMembers, listFailedHosts, nameEndpoints } from "./check-members.ts";
import { EtcdApi } from "./etcd-api.ts";

/** Enough for one name server that is down. */
const LOOKUP_MAX_MS = 7000;
const CHECK_MAX_MS = 4000;

/** One working member is enough, but all working members have to be one store. */
export async function tryMembers(config: WitnessConfig, keys: WitnessKeys): Promise<WitnessTrial> {
  const book = new AddressBook(config.hosts, null);
  await book.refresh(LOOKUP_MAX_MS);
  const endpoints = book.listEndpoints();
  const api = new EtcdApi(config);
  const checked = await checkMembers({ config, keys, api, endpoints, limitMs: CHECK_MAX_MS });
  if (checked.stores.length > 1) {
    const stores = checked.stores.map((store) => nameEndpoints(store, endpoints)).join(" and ");
    const text =
      `${stores} are separate etcd clusters, which could let both hosts serve; ` +
      "expected members of one cluster";
    return { outcome: "separate", text };
  }
  const problems = [
    ...config.hosts
      .filter((host) => !endpoints.some((one) => one.host === host))
      .map((host) => `${host}: its name does not resolve`),
    ...listFailedHosts(checked).map(({ endpoint, problem }) => `${endpoint.host}: ${problem}`),
  ];
  return { outcome: checked.stores.length === 0 ? "silent" : "works", text: problems.join("; ") };
}
