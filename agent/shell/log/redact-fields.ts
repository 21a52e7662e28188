import {
  HIDDEN,
  isSecretName,
  shownCommands,
  withoutAssignedSecrets,
  withoutSecrets,
} from "../../../base/index.ts";
import type { LogFields } from "./event-names.ts";

const VALUE_MAX_CHARACTERS = 2048;
const COMMAND_MAX_CHARACTERS = 500;
/** An authkey as text: 32 bytes in hexadecimal digits. */
const LONG_HEXADECIMAL = /\b[0-9a-f]{64,}\b/gi;

/** A copy of the fields without secrets and with bounded texts. */
export function redactFields(fields: LogFields, secrets: readonly string[]): LogFields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      if (isSecretName(name)) return [name, HIDDEN];
      return [name, typeof value === "string" ? redactText(value, secrets) : value];
    }),
  );
}

/**
 * A command line for people, without the values that it assigns to secrets, without these
 * `secrets`, and of bounded length.
 */
export function hideSecrets(command: string, secrets: readonly string[] = []): string {
  // As they are, and as a command line quotes them.
  const written = secrets.flatMap((secret) => [secret, secret.replaceAll("'", "'\\''")]);
  return cut(
    redactText(shownCommands(withoutSecrets(command, written)), []),
    COMMAND_MAX_CHARACTERS,
  );
}

function redactText(text: string, secrets: readonly string[]): string {
  const known = secrets
    .reduce((left, secret) => left.replaceAll(secret, HIDDEN), text)
    .replace(LONG_HEXADECIMAL, HIDDEN);
  // Cut last: half of a secret would no longer be recognised.
  return cut(withoutAssignedSecrets(known), VALUE_MAX_CHARACTERS);
}

function cut(text: string, charactersMax: number): string {
  return text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
}
