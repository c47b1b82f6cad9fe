import { type Shaped, shape } from "@stratalog/base";

/** The SCRAM mechanisms, by their names in SASL. */
export const SCRAM_MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
export type ScramMechanism = (typeof SCRAM_MECHANISMS)[number];

/** The hash function of each mechanism, and the size of its result. */
export const SCRAM_HASHES = {
  "SCRAM-SHA-256": { name: "SHA-256", bytes: 32 },
  "SCRAM-SHA-512": { name: "SHA-512", bytes: 64 },
} as const;

/** Rounds of PBKDF2: the least that RFC 7677 allows, and the most that Kafka's tools accept. */
export const SCRAM_ITERATIONS = { min: 4_096, max: 16_384 } as const;

/** Size of the salts that this package makes. */
export const SALT_BYTES = 24;
const SALT_BYTES_MAX = 128;

/** The stored form of a verifier. Bytes are in base64. */
export const verifierShape = shape.exact({
  mechanism: shape.oneOf(SCRAM_MECHANISMS),
  salt: shape.text,
  iterations: shape.integer(),
  storedKey: shape.text,
  serverKey: shape.text,
});

/** What a server keeps of a password (RFC 5802, section 3). It does not suffice to log in. */
export type Verifier = Shaped<typeof verifierShape>;

/** Why no password can match a verifier; undefined when it is valid. */
export function checkVerifier(verifier: Verifier): string | undefined {
  const { mechanism, salt, iterations, storedKey, serverKey } = verifier;
  const { min, max } = SCRAM_ITERATIONS;
  const { bytes } = SCRAM_HASHES[mechanism];
  if (iterations < min || iterations > max) return `a password takes ${min} to ${max} iterations`;
  if (decodedBytes(salt) < 1 || decodedBytes(salt) > SALT_BYTES_MAX) {
    return `a salt has 1 to ${SALT_BYTES_MAX} bytes`;
  }
  if (decodedBytes(storedKey) === bytes && decodedBytes(serverKey) === bytes) return undefined;
  return `the keys of ${mechanism} have ${bytes} bytes`;
}

/** The size of the bytes in a base64 text; 0 for any other text. */
function decodedBytes(text: string): number {
  const digits = /^([A-Za-z0-9+/]*)={0,2}$/.exec(text)?.[1];
  return digits === undefined || text.length % 4 !== 0 ? 0 : Math.floor((digits.length * 3) / 4);
}
