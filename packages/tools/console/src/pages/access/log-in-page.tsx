import type { CodedError } from "@stratalog/base";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useAction } from "../../browser/loading.ts";
import { apiSession } from "../../data/api.ts";
import { logInByPassword, logInByToken } from "../../data/log-in.ts";
import { session } from "../../data/session.ts";
import { useTabTitle } from "../../components/cluster-name.ts";
import { Button, Segments, TextField } from "../../components/controls.tsx";
import { Callout } from "../../components/notes.tsx";

const WAYS = ["Password", "Token"] as const;
type Way = (typeof WAYS)[number];

/** The login form. It is shown instead of the requested page, which opens after the login. */
export function LogInPage() {
  const { viewer, refusal } = session.value;
  const isByCommand = refusal?.details["isByCommand"] === true;
  const isOptional = refusal === undefined || (viewer !== undefined && viewer.mode !== "enforce");
  useTabTitle("Log in");
  return (
    <main class="log-in">
      <p class="brand">
        <img src="icon.svg" alt="" />
        Stratalog
      </p>
      <div class="card stack">
        {isByCommand ? <CommandRefusal refusal={refusal} /> : <Ways refusal={refusal} />}
      </div>
      {isOptional && !isByCommand && (
        <Button
          variant="quiet"
          label="Continue without logging in"
          onClick={() => location.reload()}
        />
      )}
    </main>
  );
}

function CommandRefusal({ refusal }: { refusal: CodedError | undefined }) {
  return (
    <>
      <h1>Back to the terminal</h1>
      <p class="sentence">{refusal?.message}.</p>
      <p class="muted">
        This console uses the credentials of <code>strata console</code>. Open the full URL that the
        command printed, or start the command again.
      </p>
    </>
  );
}

function Ways({ refusal }: { refusal: CodedError | undefined }) {
  // Browsers have Web Crypto, which proves a password, only over HTTPS and on loopback.
  const [way, setWay] = useState<Way>(isSecureContext ? "Password" : "Token");
  const [hadToken] = useState(apiSession.authorization !== undefined);
  return (
    <>
      <div>
        <h1>Log in</h1>
        <p class="muted">
          to the cluster <b>{apiSession.clusterName}</b> at {location.host}
        </p>
      </div>
      {refusal && hadToken && (
        <Callout tone="plain">
          Your session has ended. Log in to continue where you left off.
        </Callout>
      )}
      {isSecureContext ? (
        <Segments label="Log in by" choices={WAYS} value={way} onChange={setWay} />
      ) : (
        <Callout tone="warn">
          Without HTTPS, you cannot log in with a password, and a token is sent unencrypted. Enable
          TLS on this port, or run <code>strata console</code> on your machine.
        </Callout>
      )}
      <LogInForm key={way} way={way} />
      {location.protocol === "https:" && (
        <small>
          A client certificate logs you in automatically if the browser presents it and it names an
          enabled user.
        </small>
      )}
    </>
  );
}

function LogInForm({ way }: { way: Way }) {
  const [user, setUser] = useState("");
  const [secret, setSecret] = useState("");
  const action = useAction();
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector("input")?.focus(), []);
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    action.run(() =>
      way === "Token" ? logInByToken(secret.trim()) : logInByPassword(user.trim(), secret),
    );
  };
  const field = {
    label: way,
    value: secret,
    onChange: setSecret,
    isSecret: true,
    isRequired: true,
  };
  return (
    <form ref={form} class="stack" onSubmit={onSubmit}>
      {way === "Password" ? (
        <>
          <TextField
            label="User"
            isRequired
            autocomplete="username"
            value={user}
            onChange={setUser}
          />
          <TextField {...field} autocomplete="current-password" />
        </>
      ) : (
        <TextField
          {...field}
          hint={
            <>
              From <code>strata token create</code>, or your OAuth issuer.
            </>
          }
        />
      )}
      {action.error && (
        <Callout tone="bad">
          <p class="sentence">{action.error.message}.</p>
        </Callout>
      )}
      <button type="submit" class="button" data-variant="primary" disabled={action.isBusy}>
        Log in
      </button>
    </form>
  );
}
