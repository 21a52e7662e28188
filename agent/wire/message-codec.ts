/**
 * The model <-> messages, by the shapes of the model. The .proto files mirror it: a union by `kind`
 * is a oneof of the same names; null, or a member that is left out, is an absent field.
 */

import { asList, asObject, parseJson } from "../../base/index.ts";
import type { Form, Shape } from "../core/model/index.ts";

/** A message as the loader gives and takes it: plain objects, camelCase names. */
export type ApiMessage = Readonly<Record<string, unknown>>;

/** The message of a value that has the shape. */
export function encodeBy(shape: Shape, value: unknown): ApiMessage {
  return asObject(encode(shape, value));
}

function encode(shape: Shape, value: unknown): unknown {
  switch (shape.form) {
    case "nullable":
      return value === null ? undefined : encode(shape.of, value);
    case "list":
      return asList(value).map((each) => encode(shape.of, each));
    case "object":
      return encodeMembers(shape, asObject(value));
    case "union": {
      const kind = String(asObject(value)["kind"]);
      const inner = shape.kinds[kind];
      return inner === undefined ? {} : { [kind]: encode(inner, value) };
    }
    default:
      return value;
  }
}

function encodeMembers({ members }: ObjectForm, value: ApiMessage): ApiMessage {
  const fields = Object.entries(members).map(([name, member]): readonly [string, unknown] => {
    const inner = value[name];
    if (inner === undefined) return [name, undefined];
    if (member.form === "json") return [`${name}Json`, JSON.stringify(inner)];
    if (member.form === "attributeScore" && typeof inner === "object") {
      return [`${name}Attribute`, asObject(inner)["attribute"]];
    }
    return [name, encode(member, inner)];
  });
  return Object.fromEntries(fields.filter(([, field]) => field !== undefined));
}

/** The value of a message. Fields that the shape does not know are left out. */
export function decodeBy(shape: Shape, message: unknown): unknown {
  switch (shape.form) {
    case "nullable":
      return isAbsent(message) ? null : decodeBy(shape.of, message);
    case "list":
      return asList(message).map((each) => decodeBy(shape.of, each));
    case "object":
      return decodeMembers(shape, asObject(message));
    case "union": {
      const fields = asObject(message);
      const kind = String(fields["kind"]);
      const inner = Object.hasOwn(shape.kinds, kind) ? shape.kinds[kind] : undefined;
      return inner === undefined ? {} : decodeBy(inner, fields[kind]);
    }
    default:
      return message;
  }
}

function decodeMembers({ kind, members }: ObjectForm, message: ApiMessage): ApiMessage {
  const entries = Object.entries(members).map(([name, member]): readonly [string, unknown] => {
    const field = message[name];
    if (member.form === "json") return [name, parseJson(String(message[`${name}Json`]))];
    if (member.form === "attributeScore" && isAbsent(field)) {
      return [name, { attribute: message[`${name}Attribute`] ?? "" }];
    }
    const isLeftOut = member.isOptional === true && isAbsent(field);
    return [name, isLeftOut ? undefined : decodeBy(member, field)];
  });
  const known = entries.filter(([, value]) => value !== undefined);
  return { ...(kind === null ? {} : { kind }), ...Object.fromEntries(known) };
}

type ObjectForm = Form & { readonly form: "object" };

/** Lists and maps have no absent state of their own on the wire: there, empty is absent. */
function isAbsent(value: unknown): boolean {
  if (value === undefined || value === null) return true;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === "object" && Object.keys(value).length === 0;
}
