import { CodedError, offset, type Offset } from "@stratalog/base";

/** The error for a request that breaks a rule of its .proto file. */
export function invalidRequest(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}

/** Checks a 64-bit number of a request. Throws INVALID_REQUEST unless it is a safe integer. */
export function safeInteger(value: number, name: string): number {
  if (Number.isSafeInteger(value)) return value;
  throw invalidRequest(`${name} is beyond 2^53`);
}

/** Checks an offset of a request. Throws INVALID_REQUEST outside 0 to 2^53 - 1. */
export function offsetFromWire(value: number, name: string): Offset {
  if (Number.isSafeInteger(value) && value >= 0) return offset(value);
  throw invalidRequest(`${name} is ${value}; an offset is 0 to 2^53 - 1`);
}

/** Checks an optional epoch of a request. Throws INVALID_REQUEST outside 0 to 2^53 - 1. */
export function epochFromWire(value: number | undefined, name: string): number | undefined {
  if (value === undefined || (Number.isSafeInteger(value) && value >= 0)) return value;
  throw invalidRequest(`${name} is ${value}; an epoch is 0 to 2^53 - 1`);
}

/** Range of a number in a request; `absent` replaces 0, which protobuf gives an unset field. */
interface NumberRule {
  readonly name: string;
  readonly absent: number;
  readonly min: number;
  readonly max: number;
}

/**
 * Checks a number of a request for which 0 means the default. Throws INVALID_REQUEST outside its
 * range.
 */
export function numberFromWire(value: number, rule: NumberRule): number {
  if (value === 0) return rule.absent;
  if (value >= rule.min && value <= rule.max) return value;
  throw invalidRequest(`${rule.name} is ${value}; it may be ${rule.min} to ${rule.max}`);
}

/** Checks the length of a list in a request. Throws INVALID_REQUEST outside its range. */
export function checkCount(
  list: readonly unknown[],
  rule: { readonly name: string; readonly min: number; readonly max: number },
): void {
  if (list.length >= rule.min && list.length <= rule.max) return;
  throw invalidRequest(
    `${rule.name} has ${list.length} items; it may have ${rule.min} to ${rule.max}`,
  );
}
