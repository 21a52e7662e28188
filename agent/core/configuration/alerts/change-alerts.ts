/** Changes of alerts and their recipients. */
import type { Alert, AlertRecipient, Change, Cib, Problem } from "../../model/index.ts";
import { checkGivenId } from "../change/constraint-words.ts";
import { type Edit, edited, refuse } from "../change/edit.ts";
import { freeId } from "../listed-ids.ts";
import { assignValues, checkAssignments } from "../named-values.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { TABLES } from "../value-tables.ts";

/** The changes that `changeAlerts` carries out. */
export type AlertChange = Change & {
  readonly kind:
    | "createAlert"
    | "updateAlert"
    | "deleteAlerts"
    | "addRecipient"
    | "updateRecipient"
    | "deleteRecipients";
};

type Settings = Pick<AlertRecipient, "description" | "options" | "meta">;

const NO_SETTINGS: Settings = { options: {}, meta: {} };

/** Carries out one change; the result is checked with the whole configuration. */
export function changeAlerts(cib: Cib, change: AlertChange): Edit {
  const { alerts = [] } = cib;
  const recipients = alerts.flatMap((alert) => alert.recipients);
  switch (change.kind) {
    case "createAlert": {
      const id = change.id ?? freeId(cib, "alert");
      const settings = assignSettings(`alert ${quote(id)}`, NO_SETTINGS, change);
      const alert: Alert = { id, path: change.path, ...settings.next, recipients: [] };
      const taken = change.id === null ? [] : checkGivenId(cib, `alert ${quote(id)}`, id);
      return finish(cib, [...alerts, alert], [...taken, ...settings.problems]);
    }
    case "updateAlert": {
      const alert = alerts.find(({ id }) => id === change.id);
      if (alert === undefined) return refuse(cib, missingAlert(change.id, alerts));
      const settings = assignSettings(`alert ${quote(alert.id)}`, alert, change);
      const { description: _, ...rest } = alert;
      const next = { ...rest, path: change.path ?? alert.path, ...settings.next };
      return finish(cib, replaceIn(alerts, next), settings.problems);
    }
    case "deleteAlerts": {
      const unknown = withoutOnes(change.ids, alerts).map((id) => missingAlert(id, alerts));
      return finish(
        cib,
        alerts.filter(({ id }) => !change.ids.includes(id)),
        unknown,
      );
    }
    case "addRecipient": {
      const alert = alerts.find(({ id }) => id === change.alert);
      if (alert === undefined) return refuse(cib, missingAlert(change.alert, alerts));
      const id = change.id ?? freeId(cib, `${alert.id}-recipient`);
      const taken = change.id === null ? [] : checkGivenId(cib, `recipient ${quote(id)}`, id);
      const added = { id, value: change.value, ...NO_SETTINGS };
      return setRecipient(cib, { alert, recipient: added, change, problems: taken });
    }
    case "updateRecipient": {
      const alert = alerts.find((each) => each.recipients.some(({ id }) => id === change.id));
      const recipient = alert?.recipients.find(({ id }) => id === change.id);
      if (alert === undefined || recipient === undefined) {
        return refuse(cib, missingRecipient(change.id, recipients));
      }
      const value = change.value ?? recipient.value;
      const updated = { ...recipient, value };
      return setRecipient(cib, { alert, recipient: updated, change, problems: [] });
    }
    case "deleteRecipients": {
      const { ids } = change;
      const unknown = withoutOnes(ids, recipients).map((id) => missingRecipient(id, recipients));
      const left = alerts.map((alert) => ({
        ...alert,
        recipients: alert.recipients.filter(({ id }) => !ids.includes(id)),
      }));
      return finish(cib, left, unknown);
    }
  }
}

interface RecipientEdit {
  readonly alert: Alert;
  readonly recipient: AlertRecipient;
  readonly change: AlertChange & { readonly kind: "addRecipient" | "updateRecipient" };
  readonly problems: readonly Problem[];
}

function setRecipient(cib: Cib, { alert, recipient, change, problems }: RecipientEdit): Edit {
  const { id, value } = recipient;
  const path = `recipient ${quote(id)}`;
  const settings = assignSettings(path, recipient, change);
  const { description: _, ...rest } = recipient;
  const next = { ...rest, ...settings.next };
  const other = alert.recipients.find((each) => each.id !== id && each.value === value);
  const expected = `is already the value of ${other?.id}; use --force to add it anyway`;
  const isRepeated = other !== undefined && change.value !== null && !change.isForced;
  const repeated: Problem = { code: "already-exists", path, found: quote(value), expected };
  const isNew = alert.recipients.every((each) => each.id !== id);
  const recipients = isNew ? [...alert.recipients, next] : replaceIn(alert.recipients, next);
  return finish(cib, replaceIn(cib.alerts ?? [], { ...alert, recipients }), [
    ...problems,
    ...(isRepeated ? [repeated] : []),
    ...settings.problems,
  ]);
}

/** Sets what was given and keeps the rest; an empty text removes. */
function assignSettings(
  path: string,
  current: Settings,
  given: { readonly description: string | null } & Pick<Settings, "options" | "meta">,
): { readonly next: Settings; readonly problems: readonly Problem[] } {
  const description = given.description ?? current.description ?? "";
  const at = { current: current.meta, table: TABLES.alertMeta };
  return {
    next: {
      ...(description === "" ? {} : { description }),
      options: assignValues(current.options, given.options, null),
      meta: assignValues(current.meta, given.meta, TABLES.alertMeta),
    },
    problems: checkAssignments(`${path} meta attribute`, at, given.meta),
  };
}

function finish(cib: Cib, alerts: readonly Alert[], problems: readonly Problem[]): Edit {
  if (problems.length > 0) return refuse(cib, ...problems);
  const { alerts: _, ...rest } = cib;
  return edited(alerts.length === 0 ? rest : { ...rest, alerts });
}

function replaceIn<Named extends { readonly id: string }>(
  all: readonly Named[],
  next: Named,
): readonly Named[] {
  return all.map((each) => (each.id === next.id ? next : each));
}

function withoutOnes(ids: readonly string[], known: Named): readonly string[] {
  return ids.filter((wanted) => !known.some(({ id }) => id === wanted));
}

type Named = readonly { readonly id: string }[];

function missingAlert(wanted: string, all: Named): Problem {
  const expected = `does not exist; ${tellKnown(wanted, all)}`;
  return { code: "no-such-alert", path: `alert ${quote(wanted)}`, found: "", expected };
}

function missingRecipient(wanted: string, all: Named): Problem {
  const expected = `does not exist; ${tellKnown(wanted, all)}`;
  return { code: "no-such-recipient", path: `recipient ${quote(wanted)}`, found: "", expected };
}

function tellKnown(wanted: string, all: Named): string {
  const ids = all.map(({ id }) => id);
  return ids.length === 0 ? "there are none" : `there are ${renderNearNames(wanted, ids)}`;
}
