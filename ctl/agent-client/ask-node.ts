/** Sends a query to a node, and checks the answer. */
import {
  type NodeQuery,
  parseAnswer,
  type QueryAnswer,
  type QueryKind,
} from "../../agent/core/model/index.ts";
import { failed } from "../ctl-error.ts";
import type { AgentClient } from "./connect.ts";

/** The answer of `node`. Throws `CtlError` if there is none, or if it has another shape. */
export async function askNode<Kind extends QueryKind>(
  agent: Pick<AgentClient, "query">,
  node: string,
  query: NodeQuery & { readonly kind: Kind },
): Promise<QueryAnswer<Kind>> {
  const answer = parseAnswer<Kind>(query.kind, await agent.query(node, query));
  if (answer !== null) return answer.value;
  throw failed(`${node} has answered the query "${query.kind}" in an unknown form`);
}
