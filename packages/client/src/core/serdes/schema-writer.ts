import { CodedError } from "@stratalog/base";
import { jsonForm } from "./json-form.ts";
import { settledInput } from "./settled-input.ts";
import { atField, type StandardSchema, validated } from "./standard-schema.ts";
import { firstDifference, firstTransformed } from "./value-shape.ts";

/** Logs a warning. A serde belongs to no client, so its caller brings the logger. */
export type Warn = (text: string) => void;

/**
 * These marks are on the `serialize` function, so that a copy of a serde with another function loses
 * them. They are registered, because the SDK of a test cluster is another copy of this module.
 */
const WITH_WARNINGS = Symbol.for("stratalog.withWarnings");
const ROUND_TRIPS = Symbol.for("stratalog.roundTrips");

interface Writer<T, Result> {
  (value: T): Result;
  readonly [WITH_WARNINGS]?: (value: T, warn: Warn) => Result;
  readonly [ROUND_TRIPS]?: true;
}

/** The check costs more than writing, so after this many values only one in as many is checked. */
const SAMPLE = 100;

/** Returns the `serialize` function of `json(schema, { roundTrip })`. */
export function schemaWriter(
  schema: StandardSchema,
  roundTrip: boolean | undefined,
): Writer<unknown, string> {
  if (roundTrip === true) return inputWriter(schema);
  const writeOutput = (value: unknown): string => jsonForm(validated(schema, value), "refused");
  if (roundTrip === false) return writeOutput;
  // Stored output is right for readers without the schema, so a misreading is only a warning.
  let count = 0;
  let path: readonly string[] | undefined;
  const withWarnings = (value: unknown, warn: Warn): string => {
    const text = writeOutput(value);
    count += 1;
    if (count > SAMPLE && count % SAMPLE !== 0) return text;
    // Reading the text back would run the transform again, and so advance a counter in it.
    path ??= firstTransformed(value, JSON.parse(text));
    if (path !== undefined) {
      warn(
        `json(schema) stores a converted value${atField(path.join("."))}, which the same schema ` +
          "may reject or transform a second time: " +
          "pass { roundTrip: true } if readers use this schema, or { roundTrip: false } if they do not",
      );
    }
    return text;
  };
  return Object.assign(writeOutput, { [WITH_WARNINGS]: withWarnings });
}

/** Calls `serialize`, and lets `json(schema)` warn of a value that it might not read back. */
export function serializeWith<T, Result>(
  serde: { readonly serialize: Writer<T, Result> },
  value: T,
  warn: Warn | undefined,
): Result {
  const withWarnings = serde.serialize[WITH_WARNINGS];
  return withWarnings && warn ? withWarnings(value, warn) : serde.serialize(value);
}

/** Whether a serde was made with `roundTrip: true`. */
export function roundTrips(serde: { readonly serialize: Writer<never, unknown> }): boolean {
  return serde.serialize[ROUND_TRIPS] === true;
}

/** Validates each value as a reader will see it, and returns it untransformed. */
function inputWriter(schema: StandardSchema): Writer<unknown, string> {
  let path: string | undefined;
  const writeInput = (value: unknown): string => {
    const given = jsonForm(value, "refused");
    const { text, unsettled } = settledInput(schema, given, outputOf(schema, given, value));
    path ??= unsettled;
    return text;
  };
  // A field that readers generate may be intended, as a time of arrival is, so it is no error.
  const withWarnings = (value: unknown, warn: Warn): string => {
    const text = writeInput(value);
    if (path !== undefined) {
      warn(
        `json(schema) cannot store a value that the schema generates${atField(path)}, so each ` +
          "reader may get another: set it before you write, and let a date's schema accept a string",
      );
    }
    return text;
  };
  return Object.assign(writeInput, { [ROUND_TRIPS]: true, [WITH_WARNINGS]: withWarnings } as const);
}

function outputOf(schema: StandardSchema, text: string, value: unknown): unknown {
  try {
    return validated(schema, JSON.parse(text));
  } catch (error) {
    if (!CodedError.is(error) || firstDifference(JSON.parse(text), value) === undefined)
      throw error;
    const message = `${error.message}; the value is validated as JSON, where a date is a string`;
    throw new CodedError("SERDE_FAILED", message, { details: error.details });
  }
}
