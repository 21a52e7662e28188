import {
  type AgentEvent,
  type ApiReply,
  type ApiRequest,
  type NodeName,
  renderProblem,
} from "../core/model/index.ts";
import type { Replies } from "../ports/index.ts";

/** Requests that may be open at once; more are refused. */
const OPEN_MAX = 1024;

/** Requests of clients on their way through the core. */
export interface OpenRequests extends Replies {
  /** Passes a request to the core; resolves with its reply, never rejects. */
  readonly handle: (request: ApiRequest) => Promise<ApiReply>;
}

/** Numbers the requests and remembers which client waits for which. */
export function openRequests(post: (event: AgentEvent) => void): OpenRequests {
  const open = new Map<number, (reply: ApiReply) => void>();
  let nextId = 1;
  return {
    handle: (request) => {
      if (open.size >= OPEN_MAX) {
        const text = `${OPEN_MAX} requests are already open; try again`;
        return Promise.resolve({ kind: "failed", text });
      }
      return new Promise((resolve) => {
        const requestId = nextId;
        nextId += 1;
        open.set(requestId, resolve);
        post({ kind: "requested", requestId, request });
      });
    },
    reply: (requestId, reply) => {
      open.get(requestId)?.(reply);
      open.delete(requestId);
    },
  };
}

/**
 * Sets attributes of this node for its resource agents, as `lbctl node attribute --transient` does
 * and without a program. Resolves to null, or to the reason why they were not set.
 */
export function openAttributeWriter(
  handle: OpenRequests["handle"],
  node: NodeName,
): (values: Readonly<Record<string, string>>) => Promise<string | null> {
  return async (values) => {
    const command = { kind: "setTransientAttributes", node, values } as const;
    const by = "a resource agent";
    const reply = await handle({ kind: "command", command, by, atWallMs: Date.now() });
    if (reply.kind === "done") return null;
    if (reply.kind === "failed") return reply.text;
    return reply.kind === "refused" ? reply.problems.map(renderProblem).join("; ") : reply.kind;
  };
}
