import { useLayoutEffect } from "preact/hooks";
import { preferences } from "./preferences.ts";

/** Binds keys such as "j", "Escape" or "Control+k" while the component is shown. */
export function useShortcuts(actions: Readonly<Record<string, (() => void) | undefined>>): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const name = `${event.ctrlKey || event.metaKey ? "Control+" : ""}${event.key}`;
      const action = actions[name];
      if (action === undefined || event.altKey || isTaken(name)) return;
      event.preventDefault();
      action();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
}

/** Whether the key belongs to a dialog or to the control in focus, or is turned off. */
function isTaken(name: string): boolean {
  if (document.querySelector("dialog[open]") !== null) return true;
  if (name.length > 1) return false;
  const controls = `input, textarea, select${name === " " ? ", button, summary" : ""}`;
  return (
    preferences.value.singleKeys === "Off" || document.activeElement?.matches(controls) === true
  );
}
