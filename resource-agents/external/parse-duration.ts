/**
 * A duration as OCF metadata writes it: a number of seconds, or with s, ms, m, min, h. Null if
 * not.
 */
export function parseDurationMs(text: string): number | null {
  const match = /^\s*([0-9]{1,9})\s*(ms|msec|s|sec|m|min|h|hr)?\s*$/i.exec(text);
  if (match?.[1] === undefined) return null;
  const unit = (match[2] ?? "s").toLowerCase();
  if (unit.startsWith("ms")) return Number(match[1]);
  const seconds = unit.startsWith("s") ? 1 : unit.startsWith("m") ? 60 : 3600;
  return Number(match[1]) * seconds * 1000;
}
