import type { ScramMechanism } from "@stratalog/access";
import { CodedError } from "@stratalog/base";
import { storeToken } from "../browser/stored-token.ts";
import { apiSession, callApi, callLogInStep } from "./api.ts";

/** What a header can carry, within the HTTP port's limit for all headers. */
const TOKEN = /^[!-~]{1,7000}$/;

/** Proves a password by SCRAM, which does not send it. Needs Web Crypto. */
export async function logInByPassword(user: string, password: string): Promise<void> {
  const token = await prove("SCRAM-SHA-256", user, password).catch((error: unknown) => {
    if (CodedError.from(error).code !== "AUTHENTICATION_FAILED") throw error;
    // Kafka's tools store a password for one mechanism alone.
    return prove("SCRAM-SHA-512", user, password);
  });
  restartWith(token);
}

export async function logInByToken(token: string): Promise<void> {
  const foreign = new CodedError(
    "AUTHENTICATION_FAILED",
    "this token is not valid for this cluster",
  );
  if (!TOKEN.test(token)) throw foreign;
  apiSession.authorization = `Bearer ${token}`;
  const { credential } = await callApi("describeAccess", {}).catch((error: unknown) => {
    const { code, details } = CodedError.from(error);
    throw code === "AUTHENTICATION_FAILED" && details["isExpired"] !== true ? foreign : error;
  });
  // A broker ignores a header that is not meant for it.
  if (credential === "none" || credential === "certificate") throw foreign;
  restartWith(token);
}

export function logOut(): void {
  restartWith(undefined);
}

/** The reload keeps the URL, and leaves nothing of the last user in the page or its worker. */
function restartWith(token: string | undefined): void {
  storeToken(token);
  location.reload();
}

/** Resolves with the token of a session. */
async function prove(mechanism: ScramMechanism, user: string, password: string): Promise<string> {
  const { beginScram } = await import("@stratalog/access/scram-client");
  const scram = beginScram(mechanism, { user, password });
  const { exchangeId, serverFirst } = await callLogInStep("beginLogIn", {
    mechanism,
    clientFirst: scram.clientFirst,
  });
  const proof = await scram.prove(serverFirst);
  if (proof !== undefined) {
    const { serverFinal, token } = await callLogInStep("finishLogIn", {
      exchangeId,
      clientFinal: proof.clientFinal,
    });
    if (serverFinal === proof.serverFinal) return token;
  }
  throw new CodedError("INVALID_REQUEST", "the server did not prove that it knows this user");
}
