import { describe, expect, test } from "vitest";
import { closeOptions, refuseFurtherOptions, signalOptions } from "./call-options.ts";
import { DRY_RUN_RULES, isDryRun } from "./dry-run.ts";
import { type OptionSet, takeOptions } from "./option-check.ts";
import { aText, wholeNumberFrom } from "./option-kind.ts";

const take = (set: OptionSet, given: unknown): object => takeOptions(set, given as object);

const SEND = signalOptions("send", { expectedOffset: "put it into the record" });
const CLOSE = closeOptions("close");
const DELETE: OptionSet = {
  ...SEND,
  owner: "delete",
  rules: {
    key: { kind: aText, restricts: true },
    partition: { kind: wholeNumberFrom(0), restricts: true },
    max: { kind: wholeNumberFrom(1) },
    ...DRY_RUN_RULES,
  },
};
const { signal } = new AbortController();

describe("an argument", () => {
  test("is returned as it is when it is correct, and may be absent", () => {
    for (const given of [{ signal }, { signal: undefined }, new AbortController()]) {
      expect(take(SEND, given)).toBe(given);
    }
    expect([take(SEND, undefined), take(SEND, null)]).toEqual([{}, {}]);
  });

  test.each<[unknown, string]>([
    [5_000, "a number"],
    ["secret", "a string"],
    [[], "a list"],
    [Promise.resolve({}), "a Promise"],
    [signal, "an AbortSignal; write { signal }"],
    [new Request("http://127.0.0.1/"), "a Request; write { signal }"],
  ])("is refused when it holds no options: %$", (given, got) => {
    expect(() => take(SEND, given)).toThrow(`send: expected an options object, but got ${got}`);
  });

  test("may have its options as getters of a class, which are checked too", () => {
    class Limits {
      get max() {
        return "5";
      }
      get key() {
        return "ann";
      }
    }
    expect(take(DELETE, new Limits())).toStrictEqual({ key: "ann", max: 5 });
  });

  test("is refused after the last one, unless it is empty", () => {
    expect(() => refuseFurtherOptions("purge", { dryRun: true })).toThrow("in one object");
    expect(() => refuseFurtherOptions("purge", {})).not.toThrow();
  });
});

describe("an unknown name", () => {
  test.each<[OptionSet, object, string]>([
    [SEND, { singal: 1 }, 'write "signal"'],
    [SEND, { abortSignal: signal }, 'write "signal"'],
    [SEND, { timeoutMs: 1 }, "AbortSignal.timeout"],
    [SEND, { expected_offset: 0 }, "put it into the record"],
    [SEND, { attempt: 1, signal }, "pass { signal } instead of a handler's context"],
    [SEND, { limit: 1 }, "it takes signal"],
    [SEND, { constructor: 1 }, "it takes signal"],
    [SEND, Object.create({ colour: "red" }), "it takes signal"],
    [DELETE, { limit: 1 }, 'write "max"'],
    [CLOSE, { timeout: 1 }, 'write "timeoutMs"'],
  ])("is refused with advice: %$", (set, given, advice) => {
    expect(() => take(set, given)).toThrow(advice);
  });

  test("passes without a value, unless it may be a misspelt restriction", () => {
    expect(() => take(SEND, { colour: undefined })).not.toThrow();
    expect(() => take(DELETE, { keys: undefined })).toThrow('write "key"');
  });
});

describe("a restriction", () => {
  test.each<[unknown, string]>([
    [{ key: undefined }, "key is undefined: pass a value, or leave the option out"],
    [{ key: null }, "key is null"],
    [{ partition: "" }, 'partition is ""'],
    [{ partition: false }, "partition is false"],
    [null, "but got null"],
  ])("is refused without a value: %o", (given, says) => {
    expect(() => take(DELETE, given)).toThrow(says);
  });

  test("may be left out, beside other options without a value", () => {
    expect(take(DELETE, { max: null, dryRun: undefined })).toEqual({});
  });
});

test.each([() => "hunter2", { password: "hunter2" }, "https://ann:hunter2@example.com"])(
  "a refusal does not show a value that may hold a secret: %$",
  (max) => expect(() => take(DELETE, { max })).toThrow(/^delete: max is an? \w+; it must be/),
);

describe("a dry run", () => {
  const misspelt = ["dry_run", "dryrun", "dry-run", "isDryRun", "validate_only"];

  test.each(["dryRun", "validateOnly", ...misspelt])(
    "is refused as %s where none exists",
    (name) => {
      expect(() => take(SEND, { [name]: true })).toThrow(`"${name}": this call has no dry run`);
    },
  );

  test.each([...misspelt, "dryRnu"])("is refused as %s where it has another name", (name) => {
    expect(() => take(DELETE, { [name]: true })).toThrow('write "dryRun"');
  });

  test.each([false, null, "false", 0, "0", ""])("is never refused with the value %o", (dryRun) => {
    expect(() => take(SEND, { dryRun })).not.toThrow();
    expect(isDryRun(take(DELETE, { dryRun }))).toBe(false);
  });

  test("wins when the two names disagree, and needs a clear value", () => {
    expect(isDryRun({ dryRun: false, validateOnly: true })).toBe(true);
    expect(() => take(DELETE, { dryRun: "maybe" })).toThrow("it must be true or false");
  });
});
