// The same text as people and their programs save it.
import { describe, expect, it } from "vitest";
import { warningOnce } from "./input-record.ts";
import { utf8Of } from "./input-text.ts";
import { splitLines } from "./line-splitter.ts";
import { type RecordFormat, recordReader } from "./record-reader.ts";

const MARK = "\uFEFF";
const utf8 = (text: string): Buffer => Buffer.from(text);
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le");

const SAMPLES: readonly (readonly [string, RecordFormat, string])[] = [
  ["plain lines", {}, "Müller\nMöller\n"],
  ["--key-separator", { keySeparator: ":" }, "Müller:1\nMöller:2\n"],
  ["--key-field", { keyField: "name" }, '{"name":"Müller"}\n{"name":"Möller"}\n'],
  ["--json", { json: true }, '{"key":"Müller","value":"1"}\n{"key":"Möller","value":null}\n'],
];

const WAYS: readonly {
  readonly how: string;
  readonly save: (text: string) => Uint8Array;
  readonly encoding?: string;
}[] = [
  { how: "with a byte order mark", save: (text) => utf8(MARK + text) },
  { how: "in UTF-16", save: (text) => utf16(MARK + text) },
  { how: "in UTF-16 with the high byte first", save: (text) => utf16(MARK + text).swap16() },
  { how: "in UTF-16 that is named", save: utf16, encoding: "utf-16le" },
  {
    how: "with a mark and another name",
    save: (text) => utf8(MARK + text),
    encoding: "windows-1252",
  },
  {
    how: "in a code page that is named",
    save: (text) => Buffer.from(text, "latin1"),
    encoding: "windows-1252",
  },
  { how: "with lines that end as on Windows", save: (text) => utf8(text.replaceAll("\n", "\r\n")) },
  { how: "without an end of the last line", save: (text) => utf8(text.trimEnd()) },
];

/** The stored values as text, and the notes. */
async function read(saved: Uint8Array, format: RecordFormat) {
  const notes: string[] = [];
  const records: unknown[] = [];
  const toRecord = recordReader(
    format,
    warningOnce((note) => notes.push(note)),
  );
  // Cut where it hurts: within marks and characters.
  async function* chunks() {
    for (let start = 0; start < saved.length; start += 3) yield saved.subarray(start, start + 3);
  }
  let number = 0;
  for await (const lines of splitLines(utf8Of(chunks(), format.encoding))) {
    for (const line of lines) {
      const record = toRecord(line, ++number);
      if (record === undefined) continue;
      records.push(
        [record.key, record.value].map((bytes) => bytes && Buffer.from(bytes).toString()),
      );
    }
  }
  return { records, notes };
}

describe.each(SAMPLES)("%s", (_what, format, text) => {
  it.each(WAYS)("are the same records $how", async ({ save, encoding }) => {
    const clean = await read(utf8(text), format);
    expect(clean.records).toHaveLength(2);
    expect(await read(save(text), { ...format, encoding })).toEqual(clean);
  });
});

describe.each(SAMPLES.slice(1))("%s", (_what, format, text) => {
  it.each([
    ["blank lines at the end", `${text}\n  \r\n\n`],
    ["a blank line in the middle", text.replace("\n", "\n\n")],
  ])("passes over %s", async (_how, saved) => {
    expect(await read(utf8(saved), format)).toEqual(await read(utf8(text), format));
  });
});

describe.each(SAMPLES.slice(2))("%s", (_what, format, text) => {
  it("skips the byte order marks in concatenated files", async () => {
    const saved = utf8(`${MARK}${text}${MARK}${text}`);
    expect((await read(saved, format)).records).toHaveLength(4);
  });

  it.each([
    [
      "a code page that is not named",
      Buffer.from(text, "latin1"),
      "line 1 of the input is not UTF-8",
    ],
    ["lines that end with CR alone", utf8(text.replaceAll("\n", "\r")), "not with CR alone"],
  ])("refuses %s", async (_how, saved, expected) => {
    await expect(read(saved, format)).rejects.toThrow(expected);
  });
});

describe("lines with any bytes", () => {
  it("are stored with CR inside, which is said once", async () => {
    const { notes, records } = await read(utf8("a\rb\rc"), {});
    expect(notes).toEqual([expect.stringContaining("line 1 has carriage returns")]);
    expect(records.length).toBeGreaterThan(0);
  });

  it("are refused if they are not UTF-8, unless their encoding is named", async () => {
    const saved = Buffer.from("a\nMüller\n", "latin1");
    await expect(read(saved, {})).rejects.toThrow(/line 2 .* not UTF-8.*--encoding binary/);
    expect((await read(saved, { encoding: "binary" })).records).toHaveLength(2);
  });

  it("keep a byte order mark that is not at the start, and all bytes with --encoding binary", async () => {
    expect((await read(utf8(`a\n${MARK}b\n`), {})).records[1]).toEqual([null, `${MARK}b`]);
    const marked = await read(utf8(`${MARK}a\n`), { encoding: "binary" });
    expect(marked).toEqual({ records: [[null, `${MARK}a`]], notes: [] });
  });

  it("are refused when they do not match --encoding", async () => {
    const saved = Buffer.from([0x82, 0x0a]);
    await expect(read(saved, { encoding: "shift_jis" })).rejects.toThrow("not valid shift_jis");
  });
});
