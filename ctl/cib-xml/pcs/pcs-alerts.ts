import type { Alert, AlertRecipient } from "../../../agent/core/model/index.ts";
import type { Commands } from "./pcs-resources.ts";
import { allOrNull, assignments } from "./pcs-words.ts";

/** The commands that create an alert; null when pcs cannot express something in it. */
export function alertCommands(alert: Alert): Commands | null {
  if (alert.select !== undefined) return null;
  const own = settingWords(alert);
  const recipients = alert.recipients.map((recipient) => {
    const words = settingWords(recipient);
    const { value } = recipient;
    return words === null
      ? null
      : ["alert", "recipient", "add", alert.id, `value=${value}`, ...words, "--force"];
  });
  const others = allOrNull(recipients);
  if (own === null || others === null) return null;
  return [["alert", "create", `path=${alert.path}`, ...own], ...others];
}

function settingWords({
  id,
  description = "",
  options,
  meta,
}: Alert | AlertRecipient): readonly string[] | null {
  const [given, more] = [assignments(options), assignments(meta)];
  if (given === null || more === null) return null;
  return [
    `id=${id}`,
    ...(description === "" ? [] : [`description=${description}`]),
    ...(given.length === 0 ? [] : ["options", ...given]),
    ...(more.length === 0 ? [] : ["meta", ...more]),
  ];
}
