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
  open: optional(NUMBER),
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
  // Why the server does not follow them; "": it does.
  problem: TEXT,
});

/** The backends of one server on one host. */
export type ServerBackends = ValueOf<typeof SERVER_BACKENDS>;
