import { createHash, createHmac, timingSafeEqual } from "node:crypto";

type Bytes = Uint8Array | string;

/** `algorithm` is a name such as "SHA-256". */
export function digest(algorithm: string, data: Bytes): Buffer {
  return createHash(algorithm).update(data).digest();
}

/** `algorithm` names the hash function. */
export function hmac(algorithm: string, key: Bytes, data: Bytes): Buffer {
  return createHmac(algorithm, key).update(data).digest();
}

/** Compares in a time that does not show where two values differ, or whether their lengths do. */
export function isSameSecret(a: Bytes, b: Bytes): boolean {
  return timingSafeEqual(digest("SHA-256", a), digest("SHA-256", b));
}
