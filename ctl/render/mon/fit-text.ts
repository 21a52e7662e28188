/** Text measured in screen columns: some characters take two columns, and some take none. */

// East Asian scripts, their punctuation and full-width forms, and emoji.
const WIDE = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hira}\p{sc=Kana}\p{EPres}\u3000-\u303e\uff01-\uff60]/u;
const WITHOUT_WIDTH = /[\p{Mn}\p{Me}\p{Cf}]/u;

/** The whole text if it fits into the columns, otherwise its beginning and `…`. */
export function fitText(text: string, columns: number): string {
  let used = 0;
  let fitting = "";
  for (const character of text) {
    const width = widthOf(character);
    if (used + width > columns) return `${fitting}…`;
    used += width;
    // Leaves room for the ellipsis, in case more text follows.
    if (used < columns) fitting += character;
  }
  return text;
}

function widthOf(character: string): number {
  if (WITHOUT_WIDTH.test(character)) return 0;
  return WIDE.test(character) ? 2 : 1;
}
