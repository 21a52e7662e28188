import type { Problem } from "../../core/model/index.ts";

/** Reads values of an unknown document and collects what is wrong with them. */
export class FileCheck {
  readonly problems: Problem[] = [];

  /** Records a problem at a path in the file. */
  refuse(path: string, found: string, expected: string): void {
    this.problems.push({ code: "bad-cluster-file", path, found, expected });
  }

  /**
   * The members of an object, of which only the `known` ones are allowed; none for a non-object.
   */
  fields(
    path: string,
    value: unknown,
    known: readonly string[],
  ): Readonly<Record<string, unknown>> {
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      this.refuse(path, showFound(value), `must have the fields ${known.join(", ")}`);
      return {};
    }
    for (const name of Object.keys(value).filter((each) => !known.includes(each))) {
      this.refuse(path, name, `unknown field; known: ${known.join(", ")}`);
    }
    return Object.fromEntries(Object.entries(value));
  }

  /** A text that is not empty. */
  text(path: string, value: unknown): string {
    if (typeof value === "string" && value !== "") return value;
    // A name of digits alone is a number to YAML.
    if (typeof value === "number") return String(value);
    this.refuse(path, showFound(value), "must be a string");
    return "";
  }

  /** A whole number within bounds, both included. */
  integer(path: string, value: unknown, [min, max]: readonly [number, number]): number {
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) {
      return value;
    }
    this.refuse(path, showFound(value), `must be a whole number from ${min} to ${max}`);
    return min;
  }

  /** A flag: 0, 1, or a YAML boolean. */
  flag(path: string, value: unknown): boolean {
    if (value === 1 || value === true) return true;
    if (value !== 0 && value !== false) this.refuse(path, showFound(value), "must be 0 or 1");
    return false;
  }

  /** One of several words. */
  choice<Choice extends string>(
    path: string,
    value: unknown,
    choices: readonly [Choice, ...Choice[]],
  ): Choice {
    const found = choices.find((choice) => choice === value);
    if (found === undefined)
      this.refuse(path, showFound(value), `must be one of ${choices.join(", ")}`);
    return found ?? choices[0];
  }
}

/** A value of the file as messages show it, cut at 80 characters. */
export function showFound(value: unknown): string {
  return value === undefined ? "nothing" : (JSON.stringify(value) ?? "nothing").slice(0, 80);
}
