/** The virtual IPs and the kinds of server, which the resource list of pcs does not show. */
import type { ResourceStatus } from "../../../agent/core/model/index.ts";
import { identifyServer } from "../../../base/index.ts";

const ADDRESSES_SHOWN = 3;

/** Has no resource ids, because scripts search the status for those. */
export function siteSection(
  resources: readonly Pick<ResourceStatus, "address" | "agent" | "isServerUnit">[],
  isFull: boolean,
): readonly string[] {
  const addresses = [...new Set(resources.flatMap(({ address }) => address || []))];
  if (addresses.length === 0) return [];
  const servers = new Set(resources.flatMap((one) => identifyServer(one)?.name ?? []));
  const shown = isFull ? addresses : addresses.slice(0, ADDRESSES_SHOWN);
  const more = addresses.length - shown.length;
  return [
    `Virtual IP: ${shown.join(", ")}${more === 0 ? "" : ` and ${more} more`}`,
    ...(servers.size === 0 ? [] : [`Server: ${[...servers].join(", ")}`]),
  ];
}
