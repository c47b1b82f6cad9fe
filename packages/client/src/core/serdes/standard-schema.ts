import { CodedError } from "@stratalog/base";

/** A validator that implements Standard Schema, such as a zod schema. It must be synchronous. */
export interface StandardSchema<Output = unknown, Input = unknown> {
  /** The properties that the Standard Schema specification defines. */
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** A hand-written validator may leave out any part of an issue. */
type Issue = { readonly message?: string; readonly path?: unknown } | null | undefined;
type PathSegment = PropertyKey | { readonly key: PropertyKey } | null;

/** An array can have an issue for each item, and the message goes into dead letters. */
const ISSUES_SHOWN = 5;

/** Returns the schema's output. Throws SERDE_FAILED, with the first wrong field in `details.field`. */
export function validated<T>(schema: StandardSchema<T>, value: unknown): T {
  const result = schema["~standard"].validate(value);
  if (typeof result !== "object" || result === null || "then" in result) {
    throw new CodedError("SERDE_FAILED", "the validator must be synchronous");
  }
  if ("issues" in result && Array.isArray(result.issues) && result.issues.length > 0) {
    // The copy is a plain array, where arktype has a subclass.
    throw rejection([...(result.issues as readonly Issue[])]);
  }
  // A result without issues has the output in `value`, by the Standard Schema.
  return ("value" in result ? result.value : undefined) as T;
}

function rejection(issues: readonly Issue[]): CodedError {
  const shown = issues.slice(0, ISSUES_SHOWN).map((issue) => {
    return `${issue?.message ?? "invalid"}${atField(fieldOf(issue))}`;
  });
  if (issues.length > ISSUES_SHOWN) shown.push(`and ${issues.length - ISSUES_SHOWN} more`);
  return new CodedError("SERDE_FAILED", `the validator rejected the value: ${shown.join("; ")}`, {
    details: { field: fieldOf(issues[0]) },
  });
}

function fieldOf(issue: Issue): string {
  const path = Array.isArray(issue?.path) ? (issue.path as readonly PathSegment[]) : [];
  return Array.from(path, (part) => String(typeof part === "object" ? part?.key : part)).join(".");
}

/** Names a field at the end of a message. The whole value has the empty path, and needs no name. */
export function atField(path: string): string {
  return path === "" ? "" : ` (at ${path})`;
}
