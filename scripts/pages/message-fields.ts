/** The .proto files, with a field for each member that the shapes of the model have. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";
import { CHANGE, CIB, COMMAND, type Shape } from "../../agent/core/model/index.ts";
import { readProtoFiles } from "../../proto/reflected-messages.ts";

const FOLDER = "proto/lbcluster/v1";

/** Types of fields by the forms of members; a new message is written by hand. */
const FIELD_TYPES: Readonly<Record<string, string>> = {
  text: "string",
  choice: "string",
  flag: "bool",
  integer: "int32",
  count: "int64",
  values: "map<string, string>",
};

/** Paths and texts of the files. Existing fields keep their numbers; new ones get the next. */
export function renderProtoFiles(): readonly (readonly [path: string, text: string])[] {
  const missing = new Map<protobuf.Type, readonly string[]>();
  const root = readProtoFiles("proto");
  const roots = { Cib: CIB, Change: CHANGE, Command: COMMAND };
  for (const [name, shape] of Object.entries(roots)) {
    collect(shape, root.lookupType(`lbcluster.v1.${name}`), missing);
  }
  return readdirSync(FOLDER).map((file) => {
    const path = join(FOLDER, file);
    const text = [...missing].reduce(
      (before, [{ name }, lines]) =>
        before.replace(new RegExp(`^message ${name} \\{\\n(?:[^}].*\\n|\\n)*`, "m"), (message) =>
          [message, ...lines].join(""),
        ),
      readFileSync(path, "utf8"),
    );
    return [path, text];
  });
}

function collect(
  shape: Shape,
  type: protobuf.Type,
  missing: Map<protobuf.Type, readonly string[]>,
): void {
  if (shape.form === "nullable" || shape.form === "list") collect(shape.of, type, missing);
  if (missing.has(type) || (shape.form !== "object" && shape.form !== "union")) return;
  missing.set(type, []);
  const parts = shape.form === "object" ? shape.members : shape.kinds;
  const last = Math.max(0, ...type.fieldsArray.map(({ id }) => id));
  const lines: string[] = [];
  for (const [name, part] of Object.entries(parts)) {
    const field = type.fields[part.form === "json" ? `${name}Json` : name];
    if (field === undefined) lines.push(`  ${fieldOf(name, part)} = ${last + lines.length + 1};\n`);
    if (field?.resolvedType instanceof protobuf.Type) collect(part, field.resolvedType, missing);
  }
  missing.set(type, lines);
}

function fieldOf(name: string, shape: Shape): string {
  const isList = shape.form === "list";
  const inner = shape.form === "list" || shape.form === "nullable" ? shape.of : shape;
  const type = FIELD_TYPES[inner.form];
  if (type === undefined) throw new Error(`${name}: a message for it has to be written first`);
  const isAbsent = shape.isOptional === true || shape.form === "nullable";
  const label = isList ? "repeated " : isAbsent && inner.form !== "values" ? "optional " : "";
  return `${label}${type} ${name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}`;
}
