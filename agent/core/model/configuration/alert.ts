/** Alerts: the recipients that the cluster notifies of events. */
import { DESCRIPTION } from "./resource.ts";
import { attribute, choice, list, object, optional, TEXT, VALUES, type ValueOf } from "./shape.ts";

/** Groups of events to which an alert can be limited, as in Pacemaker. */
export const ALERT_SUBJECTS = ["nodes", "fencing", "resources", "attributes"] as const;

/** One of these groups. */
export type AlertSubject = (typeof ALERT_SUBJECTS)[number];

/** The built-in alert agents; every other path is that of an executable. */
export const ALERT_AGENTS = ["mail", "webhook"] as const;

const SETTINGS = {
  id: TEXT,
  ...DESCRIPTION,
  /** Passed on to the agent. */
  options: VALUES,
  /** `enabled`, `timeout` and `timestamp-format`. */
  meta: VALUES,
};

const RECIPIENT = object({ ...SETTINGS, value: attribute("value", TEXT) });

/** One address that an alert goes to; its options and meta attributes override the alert's. */
export interface AlertRecipient extends ValueOf<typeof RECIPIENT> {}

export const ALERT = object({
  ...SETTINGS,
  /** An executable, or one of `ALERT_AGENTS`. */
  path: attribute("path", TEXT),
  /** Absent: all but `attributes`. */
  select: optional(list(choice(ALERT_SUBJECTS))),
  /** The node attributes that `attributes` means; absent: all. */
  attributes: optional(list(TEXT)),
  recipients: list<AlertRecipient>(RECIPIENT),
});

/** An agent that is called when something happens, once for each recipient. */
export interface Alert extends ValueOf<typeof ALERT> {}
