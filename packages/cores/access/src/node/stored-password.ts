import { pbkdf2 } from "node:crypto";
import { promisify } from "node:util";
import type { AccessState } from "../core/access-state.ts";
import type { Identity } from "../core/identity.ts";
import {
  SALT_BYTES,
  SCRAM_HASHES,
  SCRAM_ITERATIONS,
  type ScramMechanism,
  type Verifier,
} from "../core/verifier.ts";
import { digest, hmac, isSameSecret } from "./digests.ts";

/** A verifier, and the identity of a client that knows its password. */
export interface StoredPassword {
  readonly verifier: Verifier;
  readonly identity: Identity;
}

/**
 * The password of a name. A name without one gets a decoy, whose salt is the same on every broker
 * and which no password matches. So a login looks the same whether the user exists or not.
 */
export function storedPassword(
  state: AccessState,
  name: string,
  mechanism: ScramMechanism,
): StoredPassword {
  const noise = hmac("SHA-256", state.secret, `salt ${mechanism} ${name}`);
  const zeros = Buffer.alloc(SCRAM_HASHES[mechanism].bytes).toString("base64");
  const decoy: Verifier = {
    mechanism,
    salt: noise.subarray(0, SALT_BYTES).toString("base64"),
    iterations: SCRAM_ITERATIONS.max,
    storedKey: zeros,
    serverKey: zeros,
  };
  const user = state.users.get(name);
  return {
    verifier: user?.verifiers.find((verifier) => verifier.mechanism === mechanism) ?? decoy,
    identity: { user: name, credential: { type: "password", epoch: user?.epoch ?? 0 } },
  };
}

/** The verifier for the result of PBKDF2, which Kafka's tools send in place of a password. */
export function verifierOfSalted(
  { mechanism, salt, iterations }: Pick<Verifier, "mechanism" | "salt" | "iterations">,
  saltedPassword: Uint8Array,
): Verifier {
  const hash = SCRAM_HASHES[mechanism].name;
  const storedKey = digest(hash, hmac(hash, saltedPassword, "Client Key")).toString("base64");
  const serverKey = hmac(hash, saltedPassword, "Server Key").toString("base64");
  return { mechanism, salt, iterations, storedKey, serverKey };
}

/** Whether a password matches. It takes milliseconds of a thread in libuv's pool. */
export async function matchesPassword(verifier: Verifier, password: string): Promise<boolean> {
  const { name, bytes } = SCRAM_HASHES[verifier.mechanism];
  const salt = Buffer.from(verifier.salt, "base64");
  const salted = await promisify(pbkdf2)(password, salt, verifier.iterations, bytes, name);
  return isSameSecret(verifierOfSalted(verifier, salted).storedKey, verifier.storedKey);
}
