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
  /** The requests, or connections, that it has from this host now. Absent: not known. */
  readonly open?: number;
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
}
