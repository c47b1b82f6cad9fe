import { useLayoutEffect } from "preact/hooks";
import { useLoaded } from "../browser/loading.ts";
import { useObserved } from "../browser/observable.ts";
import { preferences } from "../browser/preferences.ts";
import { refreshSession, session } from "../data/session.ts";
import { LoadNote } from "../components/notes.tsx";
import { LogInPage } from "./access/log-in-page.tsx";
import { Shell } from "./shell.tsx";

/** Polling finds new rights. A lost one shows sooner, at the first refused call. */
const SESSION_MS = 15_000;

/** The pages, or the login in their place. All render again when session or preferences change. */
export function App() {
  const { stage } = useObserved(session);
  const { theme } = useObserved(preferences);
  useLayoutEffect(() => document.documentElement.setAttribute("data-theme", theme), [theme]);
  useLoaded(refreshSession, [], SESSION_MS);
  if (stage === "starting")
    return (
      <main>
        <LoadNote of={{}} />
      </main>
    );
  return stage === "log-in" ? <LogInPage /> : <Shell />;
}
