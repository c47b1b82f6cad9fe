import { execFileSync } from "node:child_process";
import { encodeUtf8 } from "@stratalog/base";
import { runsOn } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { previewOf } from "./byte-text.ts";
import { csvLine } from "./record-export.ts";
import { shellWord } from "./snippets.ts";

describe("text that leaves the page", () => {
  it.runIf(runsOn("POSIX", "shell commands"))("reaches a shell's command as the same words", () => {
    const words = ["", "it's", "$0 `echo a` $(echo b)", "'; echo c #", "*", "~", "a\\", '"', "ü"];
    const script = `printf '%s\\n' ${words.map(shellWord).join(" ")}`;
    expect(execFileSync("sh", ["-c", script], { encoding: "utf8" })).toBe(`${words.join("\n")}\n`);
  });

  it("is no formula in a spreadsheet", () => {
    const record = {
      partition: 1,
      offset: 2,
      timestampMs: 3,
      key: encodeUtf8("\t=1+1"),
      value: encodeUtf8('@a,"b"'),
      headers: [],
    };
    expect(csvLine(record)).toBe(`1,2,3,"'\t=1+1","'@a,""b""","[]"`);
    const negative = { ...record, key: encodeUtf8("-5"), value: encodeUtf8("-5+A1") };
    expect(csvLine(negative)).toBe(`1,2,3,"-5","'-5+A1","[]"`);
  });

  it("is cut between characters", () => {
    expect(previewOf(encodeUtf8("a😀"), 4)).toEqual({ kind: "text", text: "a…" });
  });
});
