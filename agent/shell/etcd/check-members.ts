/** Does from scratch, at every endpoint, what a query in an emergency would have to do. */

import { randomInt } from "node:crypto";
import { asObject } from "../../../base/index.ts";
import type { WitnessConfig, WitnessSpace } from "../../core/model/index.ts";
import { encodeEtcdRead, isEtcdError, readEtcdSpace, type WitnessKeys } from "../../wire/index.ts";
import { Connection, type Endpoint, type UsedCertificate } from "./connection.ts";
import { type EtcdApi, explain, Refusal } from "./etcd-api.ts";

/** Far longer than a comparison takes, so that a lease that is not found has not expired. */
const LEASE_SEC = 60;
const LEASE_ID_MAX = 2 ** 48 - 1;

export interface CheckPlan {
  readonly config: WitnessConfig;
  readonly keys: WitnessKeys;
  readonly api: EtcdApi;
  readonly endpoints: readonly Endpoint[];
  /** The limit for testing the endpoints, and again for comparing them. */
  readonly limitMs: number;
}

export interface EndpointResult {
  readonly endpoint: Endpoint;
  /** "": it works. */
  readonly problem: string;
  /** True for a problem that a restart of etcd, or a lost packet, does not explain. */
  readonly isLasting: boolean;
  readonly certificates: readonly UsedCertificate[];
}

export interface CheckResult {
  readonly results: readonly EndpointResult[];
  /** Working endpoints, grouped by store. Those that could not be compared are missing. */
  readonly stores: readonly (readonly Endpoint[])[];
  /** Null: not known. A proxy may not pass the metrics on. */
  readonly space: WitnessSpace | null;
}

/** Uses connections of its own, and closes them. */
export async function checkMembers(plan: CheckPlan): Promise<CheckResult> {
  const connections = plan.endpoints.map((endpoint) => new Connection(endpoint, plan.config));
  const results = await Promise.all(connections.map((one) => checkEndpoint(plan, one)));
  const working = connections.filter((_, index) => results[index]?.problem === "");
  const closeAll = (): void => {
    for (const connection of connections) connection.close();
  };
  const timer = setTimeout(closeAll, plan.limitMs);
  const stores = await groupByStore(plan.api, working);
  const metrics = await working[0]?.send("/metrics", null).catch(() => undefined);
  clearTimeout(timer);
  closeAll();
  return { results, stores, space: readEtcdSpace(metrics?.text ?? "") };
}

/** One result for each host. A name works if one of its addresses does, as for any other client. */
export function listFailedHosts({ results }: CheckResult): readonly EndpointResult[] {
  return results.filter((result) => {
    const same = results.filter(({ endpoint }) => endpoint.host === result.endpoint.host);
    const telling = same.find(({ isLasting }) => isLasting) ?? same[0];
    return result === telling && same.every(({ problem }) => problem !== "");
  });
}

/** Names endpoints for people; the address is added where a name has several. */
export function nameEndpoints(some: readonly Endpoint[], all: readonly Endpoint[]): string {
  const hasSeveral = (host: string) => all.filter((one) => one.host === host).length > 1;
  return some
    .map(({ host, address }) => (hasSeveral(host) ? `${host} at ${address}` : host))
    .join(", ");
}

async function checkEndpoint(plan: CheckPlan, connection: Connection): Promise<EndpointResult> {
  const { api, keys, limitMs } = plan;
  const { endpoint } = connection;
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    connection.close();
  }, limitMs);
  try {
    await api.logIn(connection);
    await api.transact(connection, encodeEtcdRead(keys), keys);
    return { endpoint, problem: "", isLasting: false, certificates: connection.listCertificates() };
  } catch (error) {
    const problem = isLate ? `no answer within ${limitMs} ms` : explain(error);
    return { endpoint, problem, isLasting: !isLate && isLasting(error), certificates: [] };
  } finally {
    clearTimeout(timer);
  }
}

/** Errors of the network have codes such as ECONNRESET; those of TLS and of files do not. */
function isLasting(error: unknown): boolean {
  if (error instanceof Refusal) return error.isFinal;
  return !/^E[A-Z]+$/.test(String(asObject(error)["code"]));
}

async function groupByStore(api: EtcdApi, connections: readonly Connection[]) {
  const stores: [Connection, ...Connection[]][] = [];
  const place = async (connection: Connection): Promise<void> => {
    for (const store of stores) {
      if (await isSameStore(api, [store[0], connection])) return void store.push(connection);
    }
    stores.push([connection]);
  };
  // A member that fails in between proves nothing, and the next check reports it.
  for (const connection of connections) await place(connection).catch(() => {});
  return stores.map((store) => store.map(({ endpoint }) => endpoint));
}

/**
 * Creates a lease through one member, and revokes it through the other. Unlike a key, a lease needs
 * no permission and adds no revision. Cluster ids prove nothing: by default they are equal.
 */
async function isSameStore(api: EtcdApi, [one, other]: readonly [Connection, Connection]) {
  const id = String(randomInt(1, LEASE_ID_MAX));
  await api.call(one, "/v3/lease/grant", JSON.stringify({ ID: id, TTL: String(LEASE_SEC) }));
  try {
    await api.call(other, "/v3/lease/revoke", JSON.stringify({ ID: id }));
    return true;
  } catch (error) {
    if (error instanceof Refusal && isEtcdError("noLease", error.text)) return false;
    throw error;
  }
}
