import type { ClusterStatus, NodeName } from "../model/index.ts";

/** Names that need no quoting in a shell. */
const PLAIN = /^[\w@%+=:,./-]+$/;

/** The command that copies files of one node to the same places on the other one. */
export function copyCommand(from: NodeName, to: NodeName, paths: readonly string[]): string {
  return paths.map((path) => `on ${from}: scp -p ${path} ${to}:${path}`).join("; then ");
}

/**
 * Finds a command that fixes a problem with files on one node by copying them from the other node,
 * if the resource has no problem there; "": none. It copies the files that the problem names and
 * that differ. A certificate needs its own key, so both are copied where both differ.
 */
export function findGoodCopy(
  { drift, readiness }: Pick<ClusterStatus, "drift" | "readiness">,
  { node, resource, problem }: { readonly [Name in "node" | "resource" | "problem"]: string },
): string {
  const other = readiness.find((one) => one.node !== node);
  if (other?.findings.every((one) => one.resource !== resource) !== true) return "";
  const copies = drift.differences.filter(({ kind, name, sides }) => {
    const isThere = sides.some((side) => side.node === other.node && side.value !== "");
    return isThere && PLAIN.test(name) && (kind === "file" || isOfPair(kind));
  });
  const named = copies.filter(({ name }) => problem.includes(name));
  const isOfTls = named.some(({ kind }) => isOfPair(kind));
  const paths = copies
    .filter((one) => {
      const isBeside = isOfTls && isOfPair(one.kind) && one.resources.includes(resource);
      return named.includes(one) || isBeside;
    })
    .map(({ name }) => name);
  return copyCommand(other.node, node, [...new Set(paths)]);
}

function isOfPair(kind: string): boolean {
  return kind === "certificate" || kind === "key";
}
