/** A moment in this host's time zone, for people: `2026-12-24 03:50:37`. */
export function renderLocalTime(atWallMs: number): string {
  const at = new Date(atWallMs);
  const two = (value: number): string => String(value).padStart(2, "0");
  const day = [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(two).join("-");
  return `${day} ${[at.getHours(), at.getMinutes(), at.getSeconds()].map(two).join(":")}`;
}
