/**
 * Findings about a node that can start everything, and still lacks something that clients need: a
 * port, or a backend that is on the other node. They are advice: see `isAdvisory`.
 */
import { isSameAddress, nameFirst } from "../../../../base/index.ts";
import {
  type Finding,
  fitsDriftEntry,
  type Inspection,
  inSentences,
  listPrimitives,
  makeFinding,
  readProperty,
  splitDriftEntries,
} from "../../model/index.ts";
import { listMissingPorts } from "../queries/move-costs.ts";
import type { AgentState } from "../state/agent-state.ts";

const NAMED_MAX = 3;

interface Sides {
  readonly node: string;
  readonly otherNode: string;
  readonly own: Inspection;
  readonly other: Inspection | undefined;
  readonly isStandby: boolean;
}

/** The findings of one node. Only those of a standby can make it NOT READY. */
export function findLacks(state: AgentState, node: string, isStandby: boolean): readonly Finding[] {
  const { identity, inspections } = state;
  const isHere = node === identity.local.name;
  const [here, there] = [inspections.here?.inspection, inspections.there?.inspection];
  const [own, other] = isHere ? [here, there] : [there, here];
  if (own === undefined) return [];
  const otherNode = (isHere ? identity.peer : identity.local).name;
  const sides = { node, otherNode, own, other, isStandby };
  return [...findMissingPorts(state, sides), ...findPeerBackends(state, sides)];
}

/** One finding for all ports. It is about the first address at which clients use one of them. */
function findMissingPorts({ cib }: AgentState, sides: Sides): readonly Finding[] {
  const { node, otherNode, own, other, isStandby } = sides;
  if (other?.ports === undefined) return [];
  const { used, haveMostClients } = other.ports;
  const missing = listMissingPorts(own, other);
  const address = listPrimitives(cib).find(({ parameters }) =>
    missing.some(({ ip }) => isSameAddress(ip, parameters["ip"] ?? "")),
  );
  if (address === undefined) return [];
  const ports = [...new Set(missing.map(({ port }) => String(port)))];
  const programs = [...new Set(missing.map(({ program }) => program || "a program"))];
  const where = `${ports.length === 1 ? "port" : "ports"} ${nameFirst(ports, NAMED_MAX)}`;
  const summary = `nothing listens on ${where}`;
  const isBlocking = isStandby && haveMostClients && missing.length === used.length;
  return [
    makeFinding("port-missing", "failover", {
      ...{ node, resource: address.id, summary },
      severity: isBlocking ? "blocks" : "warns",
      text: inSentences(
        `${summary}, which clients reach at ${nameFirst(programs, NAMED_MAX)} on ${otherNode}`,
        `Run it on ${node} too, or add ${ports[0]} to service-watch-skip`,
      ),
      lookAt: `ss -ltnp 'sport = :${ports[0]}'`,
    }),
  ];
}

function findPeerBackends({ cib }: AgentState, sides: Sides): readonly Finding[] {
  const { node, otherNode, own, isStandby } = sides;
  const ignored = splitDriftEntries(readProperty(cib.properties, "drift-ignore"));
  const isIgnored = (name: string): boolean =>
    ignored.some((entry) => fitsDriftEntry(entry, { kind: "application", name }));
  return own.resources.flatMap(({ resource, peerBackends }) => {
    const { places: all = [], areAll = false } = peerBackends ?? {};
    const places = all.filter((place) => !isIgnored(place));
    if (places.length === 0 || listPrimitives(cib).every(({ id }) => id !== resource)) return [];
    const [what, is] = places.length === 1 ? ["backend", "is"] : ["backends", "are"];
    const summary = `the ${what} ${nameFirst(places, NAMED_MAX)} ${is} lost with ${otherNode}`;
    return makeFinding("backend-on-peer", "failover", {
      ...{ node, resource, summary },
      severity: isStandby && areAll ? "blocks" : "warns",
      text: inSentences(
        summary,
        "Run the application on both hosts and use 127.0.0.1, or add a second backend",
        `To accept it, add application:${places[0]} to drift-ignore`,
      ),
    });
  });
}
