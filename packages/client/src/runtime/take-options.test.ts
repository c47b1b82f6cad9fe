import { silentLogger } from "@stratalog/base";
import { describe, expect, test } from "vitest";
import { changeOptions, closeOptions, signalOptions } from "../core/options/call-options.ts";
import { DRY_RUN_RULES, isDryRun } from "../core/options/dry-run.ts";
import { forbid, guard, warn } from "../core/options/mistakes.ts";
import type { OptionSet } from "../core/options/option-check.ts";
import { flag, oneOf } from "../core/options/option-kind.ts";
import { takeOptions } from "./take-options.ts";

function take(set: OptionSet, ...given: unknown[]) {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const [options] = given.map((each) => takeOptions(set, each as object, logger));
  return { options, warnings };
}

const READ = signalOptions("read");
const SEND = changeOptions("send", forbid({ expectedOffset: "put it into the record" }));
const DELETE = { ...READ, owner: "delete", rules: { ...READ.rules, ...DRY_RUN_RULES } };
const CLOSE = closeOptions("close");

describe("an option that is not guarded", () => {
  const set: OptionSet = {
    owner: "consumer",
    code: "INVALID_CONFIG",
    rules: { fromBeginning: { kind: flag }, from: { kind: oneOf("earliest") } },
    mistakes: { ...warn({ from: ["position"] }), ...guard({ fromBeginning: ["start"] }) },
  };

  test.each(["form", "From", "fro", "position"])("is suggested for %s, in a warning", (name) => {
    expect(take(set, { [name]: "earliest" }).warnings).toEqual([
      `consumer has no option "${name}": it is ignored; write "from"`,
    ]);
  });

  test.each(["start", "fromBegining"])("leaves %s refused", (name) => {
    expect(() => take(set, { [name]: true, from: "earliest" })).toThrow('write "fromBeginning"');
  });

  test("refuses a value without a meaning, in an optional argument too", () => {
    expect(() => take({ ...set, isOptional: true }, { from: "soon" })).toThrow("it must be");
    expect(() => take(set, { from: "soon" })).toThrow('it must be "earliest"');
  });
});

describe("an optional argument", () => {
  test("is returned as it is when it is correct, and may be absent", () => {
    const given = { signal: new AbortController().signal };
    expect(take(READ, given).options).toBe(given);
    expect(take(READ, undefined, null)).toEqual({ options: {}, warnings: [] });
  });

  test("may be the index of a list or the name of a signal, with one warning", () => {
    expect(take(READ, 0, 1, 2)).toEqual({
      options: {},
      warnings: ["read takes an object with options, not a number: it is ignored"],
    });
    expect(take(CLOSE, "SIGTERM").options).toEqual({});
  });

  test.each<[OptionSet, object, string]>([
    [READ, { singal: 1 }, 'write "signal"'],
    [READ, { timeoutMs: 1 }, "AbortSignal.timeout"],
    [READ, { dryRun: true }, "it is ignored"],
    [READ, new AbortController().signal, "write { signal }"],
    [CLOSE, { timeout: 1 }, 'write "timeoutMs"'],
    [SEND, { expectedOffsets: 1 }, "put it into the record"],
  ])("gets one warning with advice: %$", (set, given, advice) => {
    expect(take(set, given, given).warnings).toEqual([expect.stringContaining(advice)]);
  });

  test.each([
    ["5", 5],
    [-1, -1],
  ])("keeps the effect of the odd value %o", (timeoutMs, meant) => {
    const { options, warnings } = take(CLOSE, { timeoutMs });
    expect(options).toEqual({ timeoutMs: meant });
    expect(warnings).toHaveLength(1);
  });

  test("refuses a word that must not be ignored", () => {
    expect(() => take(SEND, { expected_offset: 0 })).toThrow("put it into the record");
    expect(() => take(SEND, { expectedOffset: null })).not.toThrow();
  });
});

describe("a dry run", () => {
  const misspelt = ["dry_run", "dryrun", "dry-run", "isDryRun", "validate_only", "dryRnu"];

  test.each(["dryRun", "validateOnly", ...misspelt])(
    "is refused as %s where none exists",
    (name) => {
      expect(() => take(SEND, { [name]: true })).toThrow(`"${name}": this call has no dry run`);
    },
  );

  test.each(misspelt)("is refused as %s where it has another name", (name) => {
    expect(() => take(DELETE, { [name]: true })).toThrow('write "dryRun"');
  });

  test.each([false, null, "false", 0, "0", ""])("is never refused with the value %o", (dryRun) => {
    expect(take(SEND, { dryRun }).warnings).toEqual([]);
    expect(isDryRun(take(DELETE, { dryRun }).options ?? {})).toBe(false);
  });

  test("wins when the two names disagree, and needs a clear value", () => {
    expect(isDryRun({ dryRun: false, validateOnly: true })).toBe(true);
    expect(() => take(DELETE, { dryRun: "maybe" })).toThrow("it must be true or false");
  });
});
