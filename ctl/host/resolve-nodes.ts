import { lookup } from "node:dns/promises";
import type { Problem } from "../../agent/core/model/index.ts";
import { addressFamily } from "../../base/index.ts";
import { CtlError, EXIT, systemCode } from "../ctl-error.ts";
import type { NamedNode } from "../parse/parse-setup.ts";

/** Hint for a name that stands for no address. */
const HINT = "add addr=ADDRESS after the name";

/**
 * Gives each node addresses: those that were typed, or the one that its name stands for. Throws for
 * a name that has no address; `hint` says what to do about it besides /etc/hosts.
 */
export async function resolveNodes(
  nodes: readonly NamedNode[],
  hint = HINT,
): Promise<readonly NamedNode[]> {
  const resolved: NamedNode[] = [];
  for (const { name, addresses } of nodes) {
    const wanted = addresses.length === 0 ? [name] : addresses;
    const found: string[] = [];
    for (const each of wanted) found.push(await resolve({ node: name, hint }, each));
    resolved.push({ name, addresses: found });
  }
  return resolved;
}

/** A name without a usable address. */
export class NoAddressError extends CtlError {
  readonly problem: Problem;

  constructor(node: string, expected: string) {
    super(EXIT.refused, `node ${node}: ${expected}`);
    this.problem = { code: "no-address", path: `node ${node}`, found: "", expected };
  }
}

interface Asking {
  readonly node: string;
  readonly hint: string;
}

async function resolve(asking: Asking, text: string): Promise<string> {
  if (addressFamily(text) !== null) return text;
  const found = await lookupAll(asking, text);
  const { node, hint } = asking;
  const usable = found.filter((address) => !isLoopback(address));
  const first = usable.find((address) => addressFamily(address) === 4) ?? usable[0];
  if (first !== undefined) return first;
  throw new NoAddressError(
    node,
    `the name ${text} resolves to ${found.join(", ")}, a loopback address; put its ` +
      `real address into /etc/hosts or ${hint}`,
  );
}

async function lookupAll({ node, hint }: Asking, text: string): Promise<readonly string[]> {
  try {
    return (await lookup(text, { all: true })).map(({ address }) => address);
  } catch (error) {
    const code = systemCode(error);
    if (code === "") throw error;
    throw new NoAddressError(
      node,
      `the name ${text} cannot be resolved on this host (${code}); ` +
        `put it into /etc/hosts or ${hint}`,
    );
  }
}

function isLoopback(address: string): boolean {
  return address.startsWith("127.") || address === "::1";
}
