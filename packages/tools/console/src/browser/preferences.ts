import { Observable } from "./observable.ts";

/** The choices of each preference, the default first. */
export const PREFERENCE_CHOICES = {
  theme: ["System", "Light", "Dark"],
  times: ["Local", "UTC"],
  singleKeys: ["On", "Off"],
} as const;

export type PreferenceName = keyof typeof PREFERENCE_CHOICES;

function stored(name: PreferenceName): string {
  return localStorage.getItem(`stratalog.${name}`) ?? PREFERENCE_CHOICES[name][0];
}

/** How this browser shows the console. */
export const preferences = new Observable({
  theme: stored("theme"),
  times: stored("times"),
  singleKeys: stored("singleKeys"),
});

export function prefer(name: PreferenceName, choice: string): void {
  localStorage.setItem(`stratalog.${name}`, choice);
  preferences.set({ ...preferences.value, [name]: choice });
}
