import { render } from "preact";
import { parameter, setParameters } from "./browser/route.ts";
import { apiSession } from "./data/api.ts";
import { Shell } from "./pages/shell.tsx";

const TOKEN_KEY = "stratalog.token";

// Session storage belongs to one port. A cookie would go to every server on the same host.
if (parameter("token") !== "") {
  sessionStorage.setItem(TOKEN_KEY, parameter("token"));
  setParameters({ token: undefined });
}
const token = sessionStorage.getItem(TOKEN_KEY);
if (token !== null) apiSession.authorization = `Bearer ${token}`;

render(<Shell />, document.body);
