/** What a deployment has to know of a server's files. */
export interface ServerFiles {
  /** The files and folders with which it is started. */
  readonly configs: readonly string[];
  /** Lines, and targets of links, that only a start reads; a global expression. */
  readonly startOnly?: RegExp;
  /** Lines that must differ between the hosts. */
  readonly hostOnly?: RegExp;
}
