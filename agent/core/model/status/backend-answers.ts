/** The backends of a server, as one node reports them. */
import {
  choice,
  FLAG,
  list,
  mapOf,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
  type ValueOf,
} from "../configuration/shape.ts";

/** The shape of `BackendMode`. */
export const BACKEND_MODE = choice(["ready", "drain", "maint"]);

/** A `ListedBackend`, with what the node adds to it. */
const BACKEND = object({
  name: TEXT,
  host: TEXT,
  port: NUMBER,
  mode: nullable(BACKEND_MODE),
  control: choice(["orders", "files", "lines"]),
  health: optional(choice(["up", "down"])),
  isChecked: optional(FLAG),
  // With `countsConnections`: its connections in the kernel, less the idle ones of present workers.
  open: optional(NUMBER),
  idleSeconds: optional(NUMBER),
  weight: optional(NUMBER),
  isBackup: optional(FLAG),
  ip: optional(TEXT),
  // The addresses of `host` by this node's name service, if it is a name and has no `ip`.
  ips: optional(list(TEXT)),
  tracks: optional(TEXT),
  place: optional(TEXT),
  obstacle: optional(TEXT),
  harm: optional(TEXT),
  // The processes that have some of `open` and are no present workers, such as `haproxy 812`.
  heldBy: optional(list(TEXT)),
  // For one that is out, or was asked for: lines and other backends that lead to its host.
  routes: optional(list(object({ text: TEXT, isToSamePort: FLAG, backend: optional(TEXT) }))),
  // `HOST:PORT`, or the path of a socket.
  address: TEXT,
});

/** The shape of `ServerBackends`. */
export const SERVER_BACKENDS = object({
  resource: TEXT,
  // The name of its program, such as `httpd`.
  server: TEXT,
  isRunning: FLAG,
  // `paths`: those that lead to the group.
  groups: list(object({ name: TEXT, paths: list(TEXT), members: list(BACKEND) })),
  // See `ListedGroups`.
  setup: optional(object({ path: TEXT, text: TEXT })),
  // The orders that this host has stored, by the name of the backend.
  orders: mapOf(BACKEND_MODE),
  // The reasons that were given for them.
  reasons: optional(mapOf(TEXT)),
  countsConnections: optional(FLAG),
  // The files of backends that only an edit changes, as far as `deploy --from` has brought them.
  broughtFiles: optional(list(TEXT)),
  // Why the server does not follow them; "": it does.
  problem: TEXT,
});

/** The backends of one server on one host. */
export type ServerBackends = ValueOf<typeof SERVER_BACKENDS>;

/** One backend of `ServerBackends`. */
export type ReportedBackend = ValueOf<typeof BACKEND>;

/** The shape of `CheckedBackend`. */
export const CHECKED_BACKEND = object({
  resource: TEXT,
  name: TEXT,
  // `impossible`: waiting does not help.
  result: choice(["passed", "failed", "impossible"]),
  // `server`: its own health check, or a repetition of it.
  by: choice(["server", "path", "port"]),
  // Why it has not passed.
  problem: TEXT,
  // The server may not have noticed a failure that began within this time.
  lagMs: NUMBER,
});

/** The result of one health check from one host. */
export type CheckedBackend = ValueOf<typeof CHECKED_BACKEND>;
