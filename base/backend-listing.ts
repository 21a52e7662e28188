/** The backends of a server, as one host lists them for `lbctl backend`. */

/** What an operator has ordered for a backend of a running server. */
export type BackendMode = "ready" | "drain" | "maint";

/** One backend of one group. */
export interface ListedBackend {
  /** The group, a slash, and the server's name for it. Orders use this name. */
  readonly name: string;
  /** The `host` of a unix socket is its path. Port 0: it has none, or none that is known. */
  readonly host: string;
  readonly port: number;
  /** Null: the server does not run here, or has not told. */
  readonly mode: BackendMode | null;
  /** How its mode is changed. `lines`: by orders, once the server has its `setup`. */
  readonly control: "orders" | "files" | "lines";
  /** By the server's own checks, or else by a connection. Absent: not known. */
  readonly health?: "up" | "down";
  /** True if `health` is the result of more than a connection to its port. */
  readonly isChecked?: boolean;
  /** The requests that the server's present workers have open there. Absent: not known. */
  readonly open?: number;
  /** The least time since its last request. Absent: not known. */
  readonly idleSeconds?: number;
  readonly weight?: number;
  /** True if it gets clients only when the others fail. */
  readonly isBackup?: boolean;
  /** The address to which the server itself has resolved `host`. */
  readonly ip?: string;
  /** The backend whose state it takes on. */
  readonly tracks?: string;
  /** `FILE:LINE` of a backend that only an edit changes. */
  readonly place?: string;
  /** Why it cannot be drained or disabled, with the name of the setting. */
  readonly obstacle?: string;
  /** The harm that disabling it does to its clients, with the name of the setting. */
  readonly harm?: string;
}

/** How a server finds out whether a backend is healthy. */
export type BackendCheck =
  /** A request that the agent can repeat. `text` is a regular expression for the body. */
  | {
      readonly kind: "request";
      readonly method: string;
      readonly path: string;
      readonly headers: Readonly<Record<string, string>>;
      readonly statuses: readonly number[];
      readonly shownStatuses: string;
      readonly text: string | null;
      readonly isTls: boolean;
      readonly host?: string | undefined;
      readonly port?: number | undefined;
    }
  /** It goes on while the backend is disabled, and notices a failure within `lagMs`. */
  | { readonly kind: "running"; readonly lagMs: number }
  /** It rests while the backend is disabled, and the agent cannot repeat it. */
  | { readonly kind: "resting"; readonly setting: string };

/** A line outside of any group that may lead requests to a host. Port 0: to any port. */
export interface DirectRoute {
  readonly host: string;
  readonly port: number;
  /** The directive and its place, for people. */
  readonly text: string;
}

/** A process that has a connection to a backend. */
export interface ConnectedProcess {
  readonly pid: number;
  readonly parentPid: number;
  readonly isListening: boolean;
}

/** A balancer of httpd, a backend of HAProxy, or an upstream of nginx. */
interface ListedGroup {
  readonly name: string;
  readonly members: readonly ListedBackend[];
}

/** The groups as a resource agent knows them. */
export interface ListedGroups {
  readonly groups: readonly ListedGroup[];
  /** The lines that let the server take orders. `path` "": it includes no folder for them. */
  readonly setup?: { readonly path: string; readonly text: string };
  /** By the name of the backend. One without an entry has no check, or one of its port. */
  readonly checks?: ReadonlyMap<string, BackendCheck>;
  /** The names of the backends that are reached by TLS. */
  readonly withTls?: ReadonlySet<string>;
  readonly routes?: readonly DirectRoute[];
  /** True for the workers whose requests `open` counts. Absent: there are none. */
  readonly isCounted?: (process: ConnectedProcess) => boolean;
}
