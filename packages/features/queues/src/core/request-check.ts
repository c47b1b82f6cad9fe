import { CodedError } from "@stratalog/base";

/**
 * Throws INVALID_REQUEST for numbers that a command cannot encode. Call it before deciding a
 * change, because a half-written change in a command would stop every replica.
 */
export function checkStorable(
  numbers: Readonly<Record<string, number | undefined>>,
  least = 0,
): void {
  for (const [name, value] of Object.entries(numbers)) {
    if (value === undefined || (Number.isSafeInteger(value) && value >= least)) continue;
    throw new CodedError(
      "INVALID_REQUEST",
      `${name} must be an integer from ${least}, not ${value}`,
    );
  }
}

/** Like {@link checkStorable}, for upper limits, which may also be Infinity. */
export function checkStorableLimits(bounds: Readonly<Record<string, number | undefined>>): void {
  for (const [name, value] of Object.entries(bounds)) {
    if (value !== Infinity) checkStorable({ [name]: value });
  }
}
