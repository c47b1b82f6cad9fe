import { useObserved } from "../browser/observable.ts";
import {
  PREFERENCE_CHOICES,
  type PreferenceName,
  prefer,
  preferences,
} from "../browser/preferences.ts";
import { Segments } from "../components/controls.tsx";
import { Dialog } from "../components/dialog.tsx";

const KEYS = {
  "Ctrl K": "Go to a topic, queue, group or page",
  "/": "Search in this page",
  j: "Next record or job",
  k: "Previous record or job",
  Space: "Pause live records",
  Esc: "Close",
  "?": "This list",
};

export function PreferencesDialog() {
  const chosen = useObserved(preferences);
  const row = (name: PreferenceName, label: string) => (
    <div class="bar apart">
      {label}
      <Segments
        label={label}
        choices={PREFERENCE_CHOICES[name]}
        value={chosen[name]}
        onChange={(choice) => prefer(name, choice)}
      />
    </div>
  );
  return (
    <Dialog title="Display and shortcuts">
      {row("theme", "Colours")}
      {row("times", "Times")}
      {row("singleKeys", "Single-key shortcuts")}
      <dl class="details">
        {Object.entries(KEYS).map(([key, action]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{action}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}
