import { render } from "preact";
import { route } from "./browser/route.ts";
import { storedToken, takeCommandKey } from "./browser/stored-token.ts";
import { apiSession } from "./data/api.ts";
import { refreshSession } from "./data/session.ts";
import { App } from "./pages/app.tsx";

takeCommandKey();
// An address that is pasted into this tab may differ by its fragment alone.
route.listen(() => {
  if (takeCommandKey()) location.reload();
});
const token = storedToken();
if (token !== undefined) apiSession.authorization = `Bearer ${token}`;
apiSession.onRefusal = () => void refreshSession();

document.querySelector("#unloaded")?.remove();
render(<App />, document.body);
