import { describe, expect, it } from "vitest";
import { CodedError } from "./coded-error.ts";
import { ERROR_CODES, isErrorCode } from "./error-codes.ts";

describe("CodedError", () => {
  it("takes retriable and outcome from the catalogue", () => {
    const moved = new CodedError("OUTCOME_UNKNOWN", "leadership moved");
    expect([moved.retriable, moved.outcomeUnknown]).toEqual([true, true]);
    const invalid = new CodedError("INVALID_TOPIC", "bad name", { details: { name: "a/b" } });
    expect([invalid.retriable, invalid.outcomeUnknown]).toEqual([false, false]);
    expect(invalid.details).toEqual({ name: "a/b" });
  });

  it("says that nothing was stored only if the outcome is known", () => {
    const refusal = new CodedError("WRONG_EXPECTED_OFFSET", "it ends at 3; nothing was stored");
    const quoting = new CodedError("REQUEST_TIMED_OUT", `too late: ${refusal.message}`);
    expect(refusal.message).toContain("nothing was stored");
    for (const { message, stack } of [refusal.withOutcomeUnknown(), quoting]) {
      expect(message).toContain("it ends at 3; the write may have been stored");
      expect(stack).not.toContain("nothing was stored");
    }
  });

  it("may know more than its code: a call that was on its way may have taken effect", () => {
    const closed = new CodedError("CLOSED", "closed", { details: { topic: "a" }, cause: "x" });
    const cut = closed.withOutcomeUnknown();
    expect([closed.outcomeUnknown, cut.outcomeUnknown]).toEqual([false, true]);
    expect(cut).toMatchObject({ code: "CLOSED", message: "closed", cause: "x" });
    expect(cut.details).toEqual({ topic: "a" });
    const late = new CodedError("REQUEST_TIMED_OUT", "never sent", { outcomeUnknown: false });
    expect(late.outcomeUnknown).toBe(false);
  });

  it("is recognised by shape, so that two copies of the package understand each other", () => {
    const foreign = Object.assign(new Error("x"), { code: "NOT_LEADER" });
    expect(CodedError.is(foreign)).toBe(true);
    expect(CodedError.is(Object.assign(new Error("x"), { code: "ENOENT" }))).toBe(false);
    expect(CodedError.is({ code: "NOT_LEADER" })).toBe(false);
  });

  it("is an instance for every copy of the package, and other errors with a code are not", () => {
    const foreign = Object.assign(new Error("x"), { code: "NOT_LEADER", name: "CodedError" });
    expect(foreign).toBeInstanceOf(CodedError);
    expect(new CodedError("NOT_LEADER", "x")).toBeInstanceOf(CodedError);
    expect(Object.assign(new Error("x"), { code: "NOT_LEADER" })).not.toBeInstanceOf(CodedError);
  });

  it("wraps what has no code as INTERNAL and keeps the cause", () => {
    const cause = new TypeError("boom");
    const wrapped = CodedError.from(cause);
    expect([wrapped.code, wrapped.message, wrapped.cause]).toEqual(["INTERNAL", "boom", cause]);
    expect(CodedError.from("text").message).toBe("text");
    expect(CodedError.from(wrapped)).toBe(wrapped);
  });

  it("has a sentence of meaning for every code, and knows no others", () => {
    for (const [code, traits] of Object.entries(ERROR_CODES)) {
      expect(code).toMatch(/^[A-Z_]+$/);
      expect(traits.meaning).toMatch(/\.$/);
    }
    expect(isErrorCode("NOT_LEADER")).toBe(true);
    expect(isErrorCode("toString")).toBe(false);
  });
});
