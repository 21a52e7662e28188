export interface View {
  /** Shows all parts in full, with scrolling, instead of only what fits. */
  readonly isFull: boolean;
  /** Lines above the first one that is shown; only with `isFull`. */
  readonly offset: number;
  /** Only lines with this text are shown; "": all. */
  readonly filter: string;
  /** True while the filter is being typed. */
  readonly isTyping: boolean;
}

/** A key: its name in Node.js, and the text that it types. */
export interface Key {
  readonly name: string;
  readonly text: string;
}

/** The character that the terminal sends for Ctrl-C in raw mode. */
export const CTRL_C = "\u0003";
export const FIRST_VIEW: View = { isFull: false, offset: 0, filter: "", isTyping: false };

/** The limits of scrolling. */
export interface Reach {
  readonly pageRows: number;
  readonly offsetMax: number;
}

/** The next view; null: the user has quit. Keys without a meaning change nothing. */
export function pressKey(view: View, key: Key, { pageRows, offsetMax }: Reach): View | null {
  if (key.text === CTRL_C) return null;
  if (view.isTyping) return typeFilter(view, key);
  const move = (rows: number): View => ({
    ...view,
    offset: Math.max(0, Math.min(offsetMax, view.offset + rows)),
  });
  switch (key.name) {
    case "q":
      return null;
    case "f":
      return { ...view, isFull: !view.isFull, offset: 0 };
    case "escape":
      return { ...view, filter: "", offset: 0 };
    case "up":
      return move(-1);
    case "down":
      return move(1);
    case "pageup":
      return move(-pageRows);
    case "pagedown":
    case "space":
      return move(pageRows);
    default:
      return key.text === "/" ? { ...view, isTyping: true, offset: 0 } : view;
  }
}

function typeFilter(view: View, { name, text }: Key): View {
  const { filter } = view;
  if (name === "return" || name === "enter") return { ...view, isTyping: false };
  if (name === "escape") return { ...view, filter: "", isTyping: false };
  if (name === "backspace") return { ...view, filter: [...filter].slice(0, -1).join("") };
  return /^\P{Cc}+$/u.test(text) ? { ...view, filter: filter + text } : view;
}
