import type { Alert, AlertRecipient } from "./configuration/alert.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { NodeName } from "./names.ts";

/** Something that people want to know, in a few plain words. */
export interface News {
  readonly atWallMs: number;
  readonly node: NodeName;
  /** The code of its event; `outage` for the end of one, `test` for a test. */
  readonly code: string;
  readonly text: string;
}

/** The subject of one call of an alert agent. */
export type AlertMessage =
  /** For an executable: facts by the names that Pacemaker has for them, without their prefix. */
  | { readonly kind: "facts"; readonly atWallMs: number; readonly facts: NameValues }
  | { readonly kind: "news"; readonly news: readonly News[] };

/** One call of an alert agent. */
export interface AlertCall {
  readonly alert: Alert;
  /** Null: the alert has none. */
  readonly recipient: AlertRecipient | null;
  readonly message: AlertMessage;
  /** Earlier messages that this one stands for too, because there were too many. */
  readonly joined: number;
}

/** The JSON that a built-in alert agent reads from its standard input. */
export interface NewsLetter {
  readonly cluster: string;
  /** The node that sends it. */
  readonly node: NodeName;
  readonly news: readonly News[];
  readonly joined: number;
  /** Value of the recipient. */
  readonly to: string;
  readonly options: NameValues;
}
