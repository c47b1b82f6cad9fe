import { CodedError } from "@stratalog/base";
import { jsonForm } from "./json-form.ts";
import { settledInput } from "./settled-input.ts";
import { atField, type StandardSchema, validated } from "./standard-schema.ts";
import { firstDifference, isConverted } from "./value-shape.ts";

/**
 * This mark is on the `serialize` function, so that a copy of a serde with another function loses
 * it. It is registered, because the SDK of a test cluster is another copy of this module.
 */
const ROUND_TRIPS = Symbol.for("stratalog.roundTrips");

interface Writer<T, Result> {
  (value: T): Result;
  readonly [ROUND_TRIPS]?: true;
}

/** Returns the `serialize` function of `json(schema, { roundTrip })`. */
export function schemaWriter(
  schema: StandardSchema,
  roundTrip: boolean | undefined,
): Writer<unknown, string> {
  if (roundTrip === true) return inputWriter(schema);
  return (value) => {
    const output = validated(schema, value);
    const text = jsonForm(output, "refused");
    // Reading back costs as much as writing, and advances a counter in the schema.
    if (roundTrip === undefined && isConverted(value, output)) checkReadsAlike(schema, text);
    return text;
  };
}

/** Refuses a converted value that a reader with the same schema would reject or convert again. */
function checkReadsAlike(schema: StandardSchema, text: string): void {
  let field: string | undefined;
  try {
    const again = jsonForm(validated(schema, JSON.parse(text)), "refused");
    if (again !== text) field = firstDifference(JSON.parse(again), JSON.parse(text))?.join(".");
  } catch (error) {
    field = String(CodedError.from(error).details["field"] ?? "");
  }
  if (field === undefined) return;
  throw new CodedError(
    "SERDE_FAILED",
    `json(schema) would store a converted value${atField(field)}, which the same schema rejects ` +
      "or converts a second time: pass { roundTrip: true } if readers use this schema, or " +
      "{ roundTrip: false } if they do not",
    { details: { field } },
  );
}

/** Whether a serde was made with `roundTrip: true`. */
export function roundTrips(serde: { readonly serialize: Writer<never, unknown> }): boolean {
  return serde.serialize[ROUND_TRIPS] === true;
}

/** Validates each value as a reader will see it, and returns it untransformed. */
function inputWriter(schema: StandardSchema): Writer<unknown, string> {
  const writeInput = (value: unknown): string => {
    const given = jsonForm(value, "refused");
    const { text, unsettled } = settledInput(schema, given, outputOf(schema, given, value));
    if (unsettled === undefined) return text;
    throw new CodedError(
      "SERDE_FAILED",
      `json(schema) cannot store a value that the schema generates${atField(unsettled)}, so each ` +
        "reader would get another: set it before you write, and let a date's schema accept a string",
      { details: { field: unsettled } },
    );
  };
  return Object.assign(writeInput, { [ROUND_TRIPS]: true } as const);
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
