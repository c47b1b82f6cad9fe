import { SCRAM_MECHANISMS, type ScramMechanism, unescapeSaslName } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import { readBearerMessage, readPlainMessage } from "@stratalog/kafka-protocol";
import type { ClientOrigin, Principal, Services } from "@stratalog/services";

type LogIns = Services["logIns"];

/** Answers one message of a client, and gives the next step or the result. Throws CodedErrors. */
export type SaslStep = (
  message: string,
) => Promise<
  { readonly reply: string } & ({ readonly next: SaslStep } | { readonly principal: Principal })
>;

/** The first step of each mechanism that a client may use. */
export function saslMechanisms(
  logIns: LogIns,
  origin: ClientOrigin,
  isEncrypted: boolean,
): ReadonlyMap<string, SaslStep> {
  const steps = new Map<string, SaslStep>();
  for (const name of SCRAM_MECHANISMS) steps.set(name, scram(name, logIns, origin));
  // PLAIN sends the password itself.
  if (isEncrypted) steps.set("PLAIN", plain(logIns, origin));
  return steps.set("OAUTHBEARER", bearer(logIns, origin));
}

function scram(mechanism: ScramMechanism, logIns: LogIns, origin: ClientOrigin): SaslStep {
  return async (clientFirst) => {
    const logIn = logIns.byScram(mechanism, clientFirst, origin);
    const next: SaslStep = async (clientFinal) => {
      const { principal, serverFinal } = await logIn.finish(clientFinal);
      return { reply: serverFinal, principal };
    };
    return { reply: logIn.serverFirst, next };
  };
}

function plain(logIns: LogIns, origin: ClientOrigin): SaslStep {
  return async (message) => {
    const { user, password } =
      readPlainMessage(message) ?? fail("the message of PLAIN is malformed, or names two users");
    return { reply: "", principal: await logIns.byPassword(user, password, origin) };
  };
}

/** A wrong token fails at once. RFC 7628 has a challenge first, which some clients take for success. */
function bearer(logIns: LogIns, origin: ClientOrigin): SaslStep {
  return async (message) => {
    const { token, actingAs } =
      readBearerMessage(message) ?? fail("the message of OAUTHBEARER is malformed");
    const principal = await logIns.byToken(token, origin);
    if (actingAs !== "" && unescapeSaslName(actingAs) !== principal.user) {
      fail("the token belongs to another user");
    }
    return { reply: "", principal };
  };
}

function fail(message: string): never {
  throw new CodedError("AUTHENTICATION_FAILED", message);
}
