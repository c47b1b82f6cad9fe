import { CodedError } from "@stratalog/base";

/**
 * Refuses numbers that a command cannot hold. That must happen before a decision: half a change
 * in a command would stop every replica.
 */
export function checkStorable(
  numbers: Readonly<Record<string, number | undefined>>,
  least = 0,
): void {
  for (const [name, value] of Object.entries(numbers)) {
    if (value === undefined || (Number.isSafeInteger(value) && value >= least)) continue;
    throw new CodedError(
      "INVALID_REQUEST",
      `${name} must be a whole number from ${least}, not ${value}`,
    );
  }
}

/** Like {@link checkStorable}, for upper bounds, which may also be Infinity. */
export function checkStorableBounds(bounds: Readonly<Record<string, number | undefined>>): void {
  for (const [name, value] of Object.entries(bounds)) {
    if (value !== Infinity) checkStorable({ [name]: value });
  }
}
