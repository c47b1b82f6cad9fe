import { grantText } from "@stratalog/access";
import { hasCommandKey, storedToken } from "../../browser/stored-token.ts";
import { logOut } from "../../data/log-in.ts";
import { session, showLogIn, type Viewer } from "../../data/session.ts";
import { Button } from "../../components/controls.tsx";
import { Dialog, openDialog } from "../../components/dialog.tsx";
import { Icon } from "../../components/icon.tsx";
import { DetailList } from "../../components/layout.tsx";
import { ClientText } from "../../components/texts.tsx";

const CREDENTIAL_NAMES: Readonly<Record<string, string>> = {
  none: "None",
  certificate: "By certificate",
  password: "By password",
  token: "By token",
  issuer: "By OAuth token",
};

/** The user in the sidebar, or the way to the login. An open cluster needs neither. */
export function AccountTool() {
  const { viewer } = session.value;
  if (viewer === undefined) return null;
  const isAnonymous = viewer.credential === "none";
  if (viewer.mode === "open" && isAnonymous) return null;
  const offersLogIn = isAnonymous && !hasCommandKey();
  const title = offersLogIn ? "Log in" : `Logged in as ${viewer.user}`;
  const onClick = offersLogIn ? showLogIn : () => openDialog(<AccountDialog viewer={viewer} />);
  return (
    <button type="button" class="tool account" title={title} onClick={onClick}>
      <Icon name="user" />
      <span>{offersLogIn ? title : viewer.user}</span>
    </button>
  );
}

function AccountDialog({ viewer }: { viewer: Viewer }) {
  const details = {
    Authentication: CREDENTIAL_NAMES[viewer.credential],
    Permissions: rightsOf(viewer),
  };
  return (
    <Dialog title={`Logged in as ${viewer.user}`}>
      <DetailList details={details} />
      {hasCommandKey() ? (
        <p class="muted">
          This session uses the credentials of <code>strata console</code>. To end it, press Ctrl-C
          in that terminal.
        </p>
      ) : (
        <div class="bar end">
          {storedToken() === undefined ? (
            <Button label="Log in as another user" onClick={showLogIn} />
          ) : (
            <Button label="Log out" onClick={logOut} />
          )}
        </div>
      )}
    </Dialog>
  );
}

function rightsOf({ mode, rights }: Viewer) {
  if (rights === undefined) return `Not enforced: the cluster is in mode ${mode}`;
  if (rights.grants.length === 0) return "None yet";
  return (
    <ul>
      {rights.grants.map(grantText).map((text) => (
        <li key={text}>
          <ClientText text={text} />
        </li>
      ))}
    </ul>
  );
}
