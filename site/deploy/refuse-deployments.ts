/**
 * Serves in place of `lb-deploy` while a newer release has left work unfinished. The server's files
 * may be half written, and only that release knows how to go on, so nothing is changed.
 */
import { createInterface } from "node:readline";
import {
  type DeployNews,
  type DeployStop,
  OPEN_CERTIFICATES,
  OPEN_DEPLOYMENT,
} from "../../agent/core/deployment/index.ts";
import { asObject, parseJson } from "../../base/index.ts";
import { openCertificateParcel, openDeployment } from "../../migrations/index.ts";
import { NO_REPORT } from "../certificates/lead-exchange.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import type { AgentLink } from "./agent-link.ts";

/** The process ends when it has had nothing to do for this long. */
export const IDLE_MS = 5000;

/** The refusal of such a record; null: there is none. */
export function findNewerWork(store: RevisionStore): string | null {
  const records = [
    store.openNamed(OPEN_DEPLOYMENT, openDeployment),
    store.openNamed(OPEN_CERTIFICATES, openCertificateParcel),
  ];
  return records.flatMap((one) => (one?.kind === "newer" ? one.problem : []))[0] ?? null;
}

/** Answers each client and each call of the peer with the stop, which the agent reports too. */
export function refuseDeployments(
  link: Pick<AgentLink<unknown>, "listen" | "tell" | "seen">,
  stop: DeployStop,
): void {
  const stopped: DeployNews = { kind: "stopped", stop, revision: 0, edit: "none" };
  const report = { ...NO_REPORT, failures: [stop.subject], isAborted: true };
  link.listen({
    onClient: (socket) => {
      socket.on("error", () => {});
      const reader = createInterface({ input: socket }).on("error", () => {});
      reader.once("line", (request) => {
        const isOfCertificates = asObject(parseJson(request))["kind"] === "certificates";
        socket.end(`${JSON.stringify(isOfCertificates ? report : stopped)}\n`);
      });
    },
    onPeer: () => {},
    onCall: async () => ({ stop }),
    onEnd: () => process.exit(0),
  });
  process.stderr.write(`${stop.subject}\n`);
  link.tell({ kind: "filesWhole" });
  setInterval(() => link.tell({ kind: "idle", seen: link.seen }), IDLE_MS);
}
