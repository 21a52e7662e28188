/** The figures of a benchmark, each with all its values, and how they are printed. */
import { spreadOf } from "../measure.ts";

export class Figures extends Map<string, readonly number[]> {
  /** Adds one value to a figure. */
  readonly note = (name: string, value: number): void => {
    this.set(name, [...(this.get(name) ?? []), value]);
  };

  /** NaN for a figure that was not measured. */
  medianOf(name: string): number {
    return spreadOf(this.get(name) ?? []).median;
  }

  /** The median with its range, beside that of an older release. */
  show(name: string, older: Figures | null = null): string {
    const values = this.get(name) ?? [];
    const { min, median, max } = spreadOf(values);
    const [least, middle, most] = [min, median, max].map((value) => Number(value.toPrecision(3)));
    const own = values.length === 1 ? `${middle}` : `${middle} (${least} to ${most})`;
    if (!older?.has(name)) return own;
    return `${own}, older ${older.show(name)}, ratio ${(median / older.medianOf(name)).toFixed(2)}`;
  }
}
