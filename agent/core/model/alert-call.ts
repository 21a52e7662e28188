import type { Alert, AlertRecipient } from "./configuration/alert.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { NodeName } from "./names.ts";

/** One notification for people, in a few plain words. */
export interface News {
  readonly atWallMs: number;
  readonly node: NodeName;
  /** The code of its event; `outage` for the end of an outage, `test` for a test. */
  readonly code: string;
  readonly text: string;
  /** Its subject in a few words, if the text has more than that. */
  readonly title?: string;
  /** The code of the finding that has begun or ended, if the news is about one. */
  readonly finding?: string;
  /** True for the end of that finding. */
  readonly isOver?: boolean;
}

/** The subject of one call of an alert agent. */
export type AlertMessage =
  /** For an executable: facts under Pacemaker's names, without their prefix. */
  | { readonly kind: "facts"; readonly atWallMs: number; readonly facts: NameValues }
  | { readonly kind: "news"; readonly news: readonly News[] };

/** One call of an alert agent. */
export interface AlertCall {
  readonly alert: Alert;
  /** Null: the alert has none. */
  readonly recipient: AlertRecipient | null;
  readonly message: AlertMessage;
  /** Number of earlier messages that were merged into this one because there were too many. */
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

/** The result of the test of one recipient. */
export interface AlertTest {
  /** `ops@example.com (mail)`. */
  readonly to: string;
  readonly isOk: boolean;
  /** The agent's output, in one line. */
  readonly said: string;
}
