// The client's side of SCRAM (RFC 5802). It uses Web Crypto alone, so the SDK and the console share
// it. Passwords are hashed as UTF-8 without SASLprep, as Kafka's clients do.
import { decodeBase64, encodeBase64, present } from "@stratalog/base";
import {
  SALT_BYTES,
  SCRAM_HASHES,
  SCRAM_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  type Verifier,
} from "../core/verifier.ts";

const NONCE_BYTES = 24;
/** No channel binding, and no acting as another user. */
const HEADER = "n,,";

type Bytes = Uint8Array<ArrayBuffer>;
type Hashing = Pick<Verifier, "mechanism" | "salt" | "iterations">;

/** The client's last message, and the answer by which a server proves that it has the verifier. */
export interface ScramProof {
  readonly clientFinal: string;
  readonly serverFinal: string;
}

/** One login. */
export interface ScramAttempt {
  readonly clientFirst: string;
  /** Undefined when the server's message is malformed, or asks for too few or too many rounds. */
  prove(serverFirst: string): Promise<ScramProof | undefined>;
}

/** Begins a login. Only tests give a nonce. */
export function beginScram(
  mechanism: ScramMechanism,
  { user, password }: { readonly user: string; readonly password: string },
  nonce = randomBase64(NONCE_BYTES),
): ScramAttempt {
  const bare = `n=${user.replaceAll("=", "=3D").replaceAll(",", "=2C")},r=${nonce}`;
  const prove = async (serverFirst: string): Promise<ScramProof | undefined> => {
    const grammar =
      /^r=([^,]+),s=((?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}[A-Za-z\d+/=]=)?),i=(\d+)$/;
    const [, bothNonces = "", salt = "", rounds] = grammar.exec(serverFirst) ?? [];
    const iterations = Number(rounds);
    if (!bothNonces.startsWith(nonce) || bothNonces === nonce) return undefined;
    if (iterations < SCRAM_ITERATIONS.min || iterations > SCRAM_ITERATIONS.max) return undefined;
    const { clientKey, storedKey, serverKey } = await keysOf(password, {
      mechanism,
      salt,
      iterations,
    });
    const unsigned = `c=${btoa(HEADER)},r=${bothNonces}`;
    const signed = `${bare},${serverFirst},${unsigned}`;
    const signature = await sign(mechanism, storedKey, signed);
    const proof = clientKey.map((byte, at) => byte ^ (signature[at] ?? 0));
    return {
      clientFinal: `${unsigned},p=${encodeBase64(proof)}`,
      serverFinal: `v=${encodeBase64(await sign(mechanism, serverKey, signed))}`,
    };
  };
  return { clientFirst: HEADER + bare, prove };
}

/** What a cluster stores for a password: a verifier for each mechanism, with a random salt. */
export function verifiersOf(password: string): Promise<Verifier[]> {
  const making = SCRAM_MECHANISMS.map(async (mechanism) => {
    const hashing = { mechanism, salt: randomBase64(SALT_BYTES), iterations: SCRAM_ITERATIONS.max };
    const { storedKey, serverKey } = await keysOf(password, hashing);
    return { ...hashing, storedKey: encodeBase64(storedKey), serverKey: encodeBase64(serverKey) };
  });
  return Promise.all(making);
}

async function keysOf(password: string, { mechanism, salt, iterations }: Hashing) {
  const { name: hash, bytes } = SCRAM_HASHES[mechanism];
  const key = await crypto.subtle.importKey("raw", utf8(password), "PBKDF2", false, ["deriveBits"]);
  const saltBytes = present(decodeBase64(salt), "a salt in base64");
  const pbkdf2 = { name: "PBKDF2", hash, salt: saltBytes, iterations };
  const salted = new Uint8Array(await crypto.subtle.deriveBits(pbkdf2, key, bytes * 8));
  const clientKey = await sign(mechanism, salted, "Client Key");
  return {
    clientKey,
    storedKey: new Uint8Array(await crypto.subtle.digest(hash, clientKey)),
    serverKey: await sign(mechanism, salted, "Server Key"),
  };
}

async function sign(mechanism: ScramMechanism, secret: Bytes, text: string): Promise<Bytes> {
  const algorithm = { name: "HMAC", hash: SCRAM_HASHES[mechanism].name };
  const key = await crypto.subtle.importKey("raw", secret, algorithm, false, ["sign"]);
  return new Uint8Array(await crypto.subtle.sign("HMAC", key, utf8(text)));
}

function utf8(text: string): Bytes {
  return new Uint8Array(new TextEncoder().encode(text));
}

function randomBase64(length: number): string {
  return encodeBase64(crypto.getRandomValues(new Uint8Array(length)));
}
