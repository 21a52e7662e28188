/** Changes of alerts and their recipients; `checkCib` checks the result. */
import { shownValue } from "../../../../base/index.ts";
import type { Alert, AlertRecipient, ChangeOf, Cib, Problem } from "../../model/index.ts";
import { assign } from "../change/change-values.ts";
import { checkGivenId } from "../change/constraint-words.ts";
import { checkIdsExist, type Edit, edited, missingId, refuse, withList } from "../change/edit.ts";
import { freeId } from "../listed-ids.ts";
import { assignValues } from "../named-values.ts";
import { quote } from "../near-names.ts";
import { TABLES } from "../value-tables.ts";

type Settings = Pick<AlertRecipient, "description" | "options" | "meta">;

type SettingChange = "createAlert" | "updateAlert" | "addRecipient" | "updateRecipient";

const NO_SETTINGS: Settings = { options: {}, meta: {} };

const ALERT = { code: "no-such-alert", noun: "alert" };
const RECIPIENT = { code: "no-such-recipient", noun: "recipient" };

/** Adds an alert without recipients. */
export function createAlert(cib: Cib, change: ChangeOf<"createAlert">): Edit {
  const id = change.id ?? freeId(cib, "alert");
  const path = `alert ${quote(id)}`;
  const settings = assignSettings(path, NO_SETTINGS, change);
  const alert: Alert = { id, path: change.path, ...settings.next, recipients: [] };
  const problems = [...checkGivenId(cib, path, change.id), ...settings.problems];
  return finish(cib, [...(cib.alerts ?? []), alert], problems);
}

export function updateAlert(cib: Cib, change: ChangeOf<"updateAlert">): Edit {
  const { alerts = [] } = cib;
  const alert = alerts.find(({ id }) => id === change.id);
  if (alert === undefined) return refuse(cib, missingId(ALERT, change.id, alerts));
  const settings = assignSettings(`alert ${quote(alert.id)}`, alert, change);
  const { description: _, ...rest } = alert;
  const next = { ...rest, path: change.path ?? alert.path, ...settings.next };
  return finish(cib, replaceIn(alerts, next), settings.problems);
}

export function deleteAlerts(cib: Cib, { ids }: ChangeOf<"deleteAlerts">): Edit {
  const { alerts = [] } = cib;
  const left = alerts.filter(({ id }) => !ids.includes(id));
  return finish(cib, left, checkIdsExist(ALERT, ids, alerts));
}

export function addRecipient(cib: Cib, change: ChangeOf<"addRecipient">): Edit {
  const { alerts = [] } = cib;
  const alert = alerts.find(({ id }) => id === change.alert);
  if (alert === undefined) return refuse(cib, missingId(ALERT, change.alert, alerts));
  const id = change.id ?? freeId(cib, `${alert.id}-recipient`);
  const problems = checkGivenId(cib, `recipient ${quote(id)}`, change.id);
  const recipient = { id, value: change.value, ...NO_SETTINGS };
  return setRecipient(cib, { alert, recipient, change, problems });
}

export function updateRecipient(cib: Cib, change: ChangeOf<"updateRecipient">): Edit {
  const alert = cib.alerts?.find((each) => each.recipients.some(({ id }) => id === change.id));
  const old = alert?.recipients.find(({ id }) => id === change.id);
  if (alert === undefined || old === undefined) {
    return refuse(cib, missingId(RECIPIENT, change.id, listRecipients(cib)));
  }
  const recipient = { ...old, value: change.value ?? old.value };
  return setRecipient(cib, { alert, recipient, change, problems: [] });
}

export function deleteRecipients(cib: Cib, { ids }: ChangeOf<"deleteRecipients">): Edit {
  const left = (cib.alerts ?? []).map((alert) => ({
    ...alert,
    recipients: alert.recipients.filter(({ id }) => !ids.includes(id)),
  }));
  return finish(cib, left, checkIdsExist(RECIPIENT, ids, listRecipients(cib)));
}

function listRecipients({ alerts = [] }: Cib): readonly AlertRecipient[] {
  return alerts.flatMap(({ recipients }) => recipients);
}

interface RecipientEdit {
  readonly alert: Alert;
  readonly recipient: AlertRecipient;
  readonly change: ChangeOf<"addRecipient" | "updateRecipient">;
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
  const repeated: Problem = {
    code: "already-exists",
    path,
    found: quote(shownValue("value", value)),
    expected,
  };
  const isNew = alert.recipients.every((each) => each.id !== id);
  const recipients = isNew ? [...alert.recipients, next] : replaceIn(alert.recipients, next);
  return finish(cib, replaceIn(cib.alerts ?? [], { ...alert, recipients }), [
    ...problems,
    ...(isRepeated ? [repeated] : []),
    ...settings.problems,
  ]);
}

/** Sets what was given and keeps the rest; an empty text removes. */
function assignSettings(path: string, current: Settings, given: ChangeOf<SettingChange>) {
  const description = given.description ?? current.description ?? "";
  const meta = assign(`${path} meta attribute`, TABLES.alertMeta, current.meta, given.meta);
  const options = assignValues(current.options, given.options, null);
  const next = { ...(description === "" ? {} : { description }), options, meta: meta.values };
  return { next, problems: meta.problems };
}

function finish(cib: Cib, alerts: readonly Alert[], problems: readonly Problem[]): Edit {
  return problems.length > 0 ? refuse(cib, ...problems) : edited(withList(cib, "alerts", alerts));
}

function replaceIn<Named extends { readonly id: string }>(
  all: readonly Named[],
  next: Named,
): readonly Named[] {
  return all.map((each) => (each.id === next.id ? next : each));
}
