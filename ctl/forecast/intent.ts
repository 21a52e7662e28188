/** The intent behind changes or a command, as far as they stop or move anything. */
import { readBoolean } from "../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  type Command,
  type NameValues,
  type NodeName,
  type ResourceId,
  readProperty,
} from "../../agent/core/model/index.ts";
import { primitivesNamed } from "../unknown-name.ts";

/** The stops, moves and restarts that the user asks for. Ids are those of primitives. */
export interface Intent {
  /** Nodes whose resources are to run elsewhere. */
  readonly leaves: ReadonlySet<NodeName>;
  /** Resources that are to be stopped, wherever they run. */
  readonly stops: ReadonlySet<ResourceId>;
  readonly moves: ReadonlySet<ResourceId>;
  readonly restarts: ReadonlySet<ResourceId>;
  /** Everything is to be stopped. */
  readonly stopsAll: boolean;
}

const NOTHING: Intent = {
  leaves: new Set(),
  stops: new Set(),
  moves: new Set(),
  restarts: new Set(),
  stopsAll: false,
};

/** The intent of changes; `cib` is the configuration before them, `nodes` are all nodes. */
export function intentOfChanges(
  changes: readonly Change[],
  cib: Cib,
  nodes: readonly NodeName[],
): Intent {
  const intent = changes.map((change) => intentOf(change, cib)).reduce(join, NOTHING);
  return { ...intent, stopsAll: intent.stopsAll || nodes.every((node) => intent.leaves.has(node)) };
}

export function intentOfCommand(command: Command, cib: Cib, local: NodeName): Intent {
  switch (command.kind) {
    case "restartResource":
      return { ...NOTHING, restarts: primitivesNamed(cib, [command.resource]) };
    case "stopNode":
      return { ...NOTHING, leaves: new Set([local]), stopsAll: command.isWholeCluster };
    case "setTransientAttributes":
      return leaving(command.node, command.values);
    default:
      return NOTHING;
  }
}

function intentOf(change: Change, cib: Cib): Intent {
  switch (change.kind) {
    case "setNodeAttributes":
      return leaving(change.node, change.values);
    case "setResourceMeta":
      return stopping(cib, change.ids, change.values);
    case "updateResource":
      return stopping(cib, [change.id], change.meta);
    case "deleteResource":
      return { ...NOTHING, stops: primitivesNamed(cib, [change.id]) };
    case "moveResource":
    case "banResource":
      return { ...NOTHING, moves: primitivesNamed(cib, [change.id]) };
    case "setProperties":
      return { ...NOTHING, stopsAll: readProperty(change.values, "stop-all-resources") };
    default:
      return NOTHING;
  }
}

function stopping(cib: Cib, ids: readonly string[], meta: NameValues): Intent {
  return /^(?:stopped|unpromoted|slave)$/i.test(meta["target-role"] ?? "")
    ? { ...NOTHING, stops: primitivesNamed(cib, ids) }
    : NOTHING;
}

function leaving(node: NodeName, values: NameValues): Intent {
  return readBoolean(values, "standby", false) ? { ...NOTHING, leaves: new Set([node]) } : NOTHING;
}

function join(one: Intent, other: Intent): Intent {
  return {
    leaves: new Set([...one.leaves, ...other.leaves]),
    stops: new Set([...one.stops, ...other.stops]),
    moves: new Set([...one.moves, ...other.moves]),
    restarts: new Set([...one.restarts, ...other.restarts]),
    stopsAll: one.stopsAll || other.stopsAll,
  };
}
