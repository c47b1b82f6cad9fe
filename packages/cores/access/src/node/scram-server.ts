import type { AccessState } from "../core/access-state.ts";
import type { Identity } from "../core/identity.ts";
import { SCRAM_HASHES, type ScramMechanism } from "../core/verifier.ts";
import { digest, hmac, isSameSecret } from "./digests.ts";
import { storedPassword } from "./stored-password.ts";

const MESSAGE_CHARACTERS_MAX = 1_024;

// The grammar is that of RFC 5802, section 7, without channel binding and mandatory extensions.
const CLIENT_FIRST =
  /^(?<header>[ny],(?:a=(?<actingAs>[^,]*))?,)(?<bare>n=(?<name>[^,]+),r=(?<nonce>[!-+\--~]+)(?:,[a-z]+=[^,]*)*)$/;
const CLIENT_FINAL =
  /^(?<unsigned>c=(?<binding>[^,]+),r=(?<nonce>[^,]+)(?:,[a-z]+=[^,]*)*),p=(?<proof>[^,]+)$/;

/** The server's side of a SCRAM exchange, after the client's first message. */
export interface ScramChallenge {
  /** What the client claims; proved only when `finish` succeeds. */
  readonly identity: Identity;
  readonly serverFirst: string;
  /** The server's last message; undefined for a wrong proof, and from the second call on. */
  finish(clientFinal: string): string | undefined;
}

/**
 * Answers a client's first message; undefined when it is malformed. `serverNonce` must be random.
 * The client pays for the rounds of PBKDF2, so an exchange costs the server a few microseconds.
 */
export function challengeScram(
  state: AccessState,
  mechanism: ScramMechanism,
  clientFirst: string,
  serverNonce: string,
): ScramChallenge | undefined {
  const {
    header = "",
    bare,
    name: escapedName,
    actingAs,
    nonce: clientNonce,
  } = fieldsOf(CLIENT_FIRST, clientFirst);
  if (escapedName === undefined || (actingAs && actingAs !== escapedName)) return undefined;
  const { verifier, identity } = storedPassword(state, unescapeSaslName(escapedName), mechanism);
  const hash = SCRAM_HASHES[mechanism].name;
  const bothNonces = `${clientNonce}${serverNonce}`;
  const serverFirst = `r=${bothNonces},s=${verifier.salt},i=${verifier.iterations}`;
  let isFinished = false;
  const finish = (clientFinal: string): string | undefined => {
    if (isFinished) return undefined;
    isFinished = true;
    const { unsigned, binding, nonce, proof = "" } = fieldsOf(CLIENT_FINAL, clientFinal);
    if (binding !== Buffer.from(header).toString("base64")) return undefined;
    // librdkafka before 2.6.1 sends its own nonce twice.
    if (nonce !== bothNonces && nonce !== `${clientNonce}${bothNonces}`) return undefined;
    const proofBytes = Buffer.from(proof, "base64");
    // Node's decoder skips what is not base64.
    if (proofBytes.toString("base64") !== proof) return undefined;
    const signed = `${bare},${serverFirst},${unsigned}`;
    const storedKey = Buffer.from(verifier.storedKey, "base64");
    const signature = hmac(hash, storedKey, signed);
    const clientKey = proofBytes.map((byte, at) => byte ^ (signature[at] ?? 0));
    if (!isSameSecret(digest(hash, clientKey), storedKey)) return undefined;
    return `v=${hmac(hash, Buffer.from(verifier.serverKey, "base64"), signed).toString("base64")}`;
  };
  return { identity, serverFirst, finish };
}

/** The name that a message of SASL means, in which "," and "=" are escaped (RFC 5802, 5.1). */
export function unescapeSaslName(escaped: string): string {
  return escaped.replace(/=2C|=3D/g, (code) => (code === "=2C" ? "," : "="));
}

function fieldsOf(grammar: RegExp, message: string): Readonly<Record<string, string | undefined>> {
  return message.length > MESSAGE_CHARACTERS_MAX ? {} : (grammar.exec(message)?.groups ?? {});
}
