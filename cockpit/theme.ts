/** Light or dark theme, as chosen in Cockpit or, failing that, in the system. */

/** Storage key of Cockpit's choice: `light`, `dark` or `auto`. */
const CHOICE = "shell:style";

/** Sets the theme now and after each change. */
export function followTheme(): void {
  const isSystemDark = window.matchMedia("(prefers-color-scheme: dark)");
  const set = (): void => {
    const choice = window.localStorage.getItem(CHOICE) ?? "auto";
    const isDark = choice === "dark" || (choice === "auto" && isSystemDark.matches);
    document.documentElement.dataset["theme"] = isDark ? "dark" : "light";
  };
  set();
  isSystemDark.addEventListener("change", set);
  // `storage` comes from other Cockpit windows, `cockpit-style` from the one around this page.
  window.addEventListener("storage", set);
  window.addEventListener("cockpit-style", () => set());
}
