/** Reads alerts and their recipients. */
import { ALERT_META } from "../../../agent/core/configuration/index.ts";
import {
  ALERT_SUBJECTS,
  type Alert,
  type AlertRecipient,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../xml-document.ts";
import { byName, readPlainValues } from "./read-values.ts";
import { idOf, noteDropped, noteUnread, type Reading, withoutEmpty } from "./reading.ts";

const VALUE_SETS = ["instance_attributes", "meta_attributes"];
const ALERT = {
  attributes: ["id", "description", "path"],
  children: [...VALUE_SETS, "select", "recipient"],
};
const RECIPIENT = {
  attributes: ["id", "description", "value"],
  children: VALUE_SETS,
};
const SELECT = {
  attributes: [],
  children: ALERT_SUBJECTS.map((subject) => `select_${subject}`),
};
const META = byName(ALERT_META);

/** Reads the `alerts` section. */
export function readAlerts(reading: Reading, section: XmlElement | null): readonly Alert[] {
  return childrenOf(section, "alert").map((element) => {
    noteUnread(reading, element, ALERT);
    return {
      ...readSettings(reading, element),
      path: attributeOf(element, "path") ?? "",
      ...readSelect(reading, childOf(element, "select")),
      recipients: childrenOf(element, "recipient").map((each) => {
        noteUnread(reading, each, RECIPIENT);
        return { ...readSettings(reading, each), value: attributeOf(each, "value") ?? "" };
      }),
    };
  });
}

function readSettings(reading: Reading, element: XmlElement): Omit<AlertRecipient, "value"> {
  const description = attributeOf(element, "description");
  const given = readPlainValues(reading, element, { name: "meta_attributes", definitions: META });
  const meta = Object.entries(given).filter(([name]) => {
    const text = `${name} is not a meta attribute of alerts`;
    if (!META.has(name)) noteDropped(reading, element, text);
    return META.has(name);
  });
  return {
    id: idOf(element),
    ...(description === null ? {} : { description }),
    options: readPlainValues(reading, element, { name: "instance_attributes" }),
    meta: Object.fromEntries(meta),
  };
}

function readSelect(
  reading: Reading,
  element: XmlElement | null,
): Pick<Alert, "select" | "attributes"> {
  if (element === null || element.children.length === 0) return {};
  noteUnread(reading, element, SELECT);
  const select = ALERT_SUBJECTS.filter((subject) => childOf(element, `select_${subject}`) !== null);
  const attributes = childrenOf(childOf(element, "select_attributes"), "attribute").map(
    (each) => attributeOf(each, "name") ?? "",
  );
  return { select, ...withoutEmpty({ attributes }) };
}
