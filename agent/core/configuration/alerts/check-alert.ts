import { hasHiddenPart, shownValue } from "../../../../base/index.ts";
import {
  ALERT_AGENTS,
  type Alert,
  type AlertRecipient,
  type NameValues,
  type Problem,
} from "../../model/index.ts";
import { checkFreeValues, checkValues } from "../named-values.ts";
import { quote, renderNearNames } from "../near-names.ts";
import { TABLES } from "../value-tables.ts";

/** A format of texts, and the message for a text that does not match it. */
interface TextForm {
  readonly is: RegExp;
  readonly expected: string;
}

const ANY: TextForm = { is: /./, expected: "must not be empty" };
const MAIL_ADDRESS: TextForm = {
  is: /^[^\s@,<>]+@[^\s@,<>]+$/,
  expected: "must be an address such as ops@example.com",
};

const PORT = "(?:[1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d\\d|655[0-2]\\d|6553[0-5])";

/** Forms of the recipients and options of the built-in agents. */
const FORMS: Readonly<
  Record<
    (typeof ALERT_AGENTS)[number],
    { readonly recipient: TextForm; readonly options: Readonly<Record<string, TextForm>> }
  >
> = {
  mail: {
    recipient: MAIL_ADDRESS,
    options: {
      server: {
        is: new RegExp(`^(?:\\[[\\da-f:.]+\\]|[^\\s:/@[\\]]+)(?::${PORT})?$`, "i"),
        expected: "must be HOST or HOST:PORT, with a port of at most 65535",
      },
      from: MAIL_ADDRESS,
      user: ANY,
      password: ANY,
    },
  },
  webhook: {
    recipient: {
      is: /^https?:\/\/[^\s/]+\S*$/,
      expected: "must be an address that begins with https:// or http://",
    },
    options: {
      secret: { is: /^[\x20-\x7e]+$/, expected: "must be plain characters on one line" },
      header: { is: /^[\w-]+$/, expected: "must be the name of a header" },
    },
  },
};

export function checkAlert(alert: Alert): readonly Problem[] {
  const { id, path, attributes, select, recipients } = alert;
  const where = `alert ${quote(id)}`;
  const agent = ALERT_AGENTS.find((each) => each === path);
  const forms = agent === undefined ? null : FORMS[agent];
  const executable: TextForm = {
    is: /^\/[^\0]*$/,
    expected: `must be the full path of an executable, ${ALERT_AGENTS.join(" or ")}`,
  };
  const check = (at: string, { options, meta }: Alert | AlertRecipient): readonly Problem[] => [
    ...checkFreeValues(`${at} option`, options),
    ...(forms === null ? [] : checkOptions(at, options, forms.options)),
    ...checkValues(`${at} meta attribute`, meta, TABLES.alertMeta),
  ];
  const isOdd = attributes !== undefined && select?.includes("attributes") !== true;
  const expected = "names attributes without selecting them";
  return [
    ...(forms === null ? checkText(`${where} path`, ["path", path], executable) : []),
    ...(isOdd ? [{ code: "bad-value", path: where, found: "", expected }] : []),
    ...check(where, alert),
    ...recipients.flatMap((recipient) => {
      const at = `recipient ${quote(recipient.id)}`;
      const form = forms?.recipient ?? ANY;
      return [
        ...checkText(`${at} value`, ["value", recipient.value], form),
        ...(hasHiddenPart(recipient.value) ? checkFreeValues(at, { value: recipient.value }) : []),
        ...check(at, recipient),
      ];
    }),
  ];
}

function checkOptions(
  at: string,
  options: NameValues,
  forms: Readonly<Record<string, TextForm>>,
): readonly Problem[] {
  return Object.entries(options).flatMap(([name, text]) => {
    const path = `${at} option ${quote(name)}`;
    const form = Object.hasOwn(forms, name) ? forms[name] : undefined;
    if (form !== undefined) return checkText(path, [name, text], form);
    const expected = `is not known; known: ${renderNearNames(name, Object.keys(forms))}`;
    return [{ code: "unknown-name", path, found: "", expected }];
  });
}

function checkText(
  path: string,
  [name, text]: readonly [name: string, text: string],
  { is, expected }: TextForm,
): readonly Problem[] {
  if (is.test(text) && !text.includes("\0")) return [];
  return [{ code: "bad-value", path, found: quote(shownValue(name, text)), expected }];
}
