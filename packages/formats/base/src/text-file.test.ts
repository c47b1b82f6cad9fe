import { describe, expect, it } from "vitest";
import { decodeTextFile, utf8OfFile } from "./text-file.ts";

const MARK = "\uFEFF";
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

describe("decodeTextFile", () => {
  it.each([
    ["UTF-8", Buffer.from("rack: Zürich")],
    ["UTF-8 with a mark", Buffer.from(`${MARK}rack: Zürich`)],
    ["UTF-16 with a mark", utf16(`${MARK}rack: Zürich`)],
    ["the other UTF-16 with a mark", utf16(`${MARK}rack: Zürich`).swap16()],
  ])("reads %s", (_what, bytes) => {
    expect(decodeTextFile(bytes)).toBe("rack: Zürich");
  });

  it.each(["", "a", "ab", `a${MARK}b`])("leaves %j as it is", (text) => {
    expect(decodeTextFile(Buffer.from(text))).toBe(text);
  });
});

it("leaves bytes that are not text unchanged", () => {
  const bytes = Buffer.from("Zürich", "latin1");
  expect(Buffer.from(utf8OfFile(bytes))).toEqual(bytes);
});
