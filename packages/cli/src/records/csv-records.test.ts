import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type CsvFormat, readCsv } from "./csv-records.ts";
import { warningOnce } from "./input-record.ts";
import { utf8Of } from "./input-text.ts";

const TABLE = 'name,total\n"Lind, Åsa",007\nCole,"say ""hi""\nthen go"\n';
const VALUES = [
  { name: "Lind, Åsa", total: "007" },
  { name: "Cole", total: 'say "hi"\nthen go' },
];
const between = (separator: string): string => TABLE.replace(/,(?! )/g, separator);

async function read(saved: string | Uint8Array, format: CsvFormat = {}, chunkBytes = 3) {
  const bytes = Buffer.from(saved);
  async function* chunks() {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  const found = {
    keys: [] as unknown[],
    values: [] as unknown[],
    notes: [] as string[],
    error: "",
  };
  try {
    const warn = warningOnce((note) => found.notes.push(note));
    for await (const entries of readCsv(utf8Of(chunks()), format, warn)) {
      for (const entry of entries) {
        const record = entry.toRecord();
        if (record === undefined) continue;
        found.keys.push(record.key && Buffer.from(record.key).toString());
        found.values.push(JSON.parse(Buffer.from(record.value!).toString()));
      }
    }
  } catch (error) {
    found.error = String(error);
  }
  return found;
}

it.each<[string, string | Uint8Array, CsvFormat?]>([
  ["commas", TABLE],
  ["semicolons", between(";")],
  ["bars", between("|")],
  ["a space after each separator", between(", ")],
  ["tabs in UTF-16", Buffer.from(`\uFEFF${between("\t")}`, "utf16le")],
  ["a byte order mark before a quote", `\uFEFF"name"${TABLE.slice(4)}`],
  ["a line that names the separator", `sep=:\r\n${between(":")}`],
  ["a separator that is given", between("§"), { separator: "§" }],
  ["CR LF", TABLE.replace(/\n(?!then)/g, "\r\n")],
  ["CR alone", TABLE.replace(/\n(?!then)/g, "\r")],
  ["no end of the last line", TABLE.trimEnd()],
  ["empty rows and columns", `\n,,\n${TABLE.replace(/\n(?!then)/g, ",,\n,,,\n")}\n`],
  ["blanks around names", TABLE.replace("name,total", "name , total")],
  ["a key column named in other letters", TABLE, { keyField: "NAME" }],
  ["a title", `Customers; 2024\n\n${TABLE}`, { headingLine: 3 }],
  ["no heading", TABLE.slice(11), { columns: "name,total" }],
  [
    "a heading that is replaced",
    `a,a${TABLE.slice(10)}`,
    { columns: "name,total", headingLine: 1 },
  ],
  ["the heading twice", TABLE.replace("Cole", "name,total\nCole")],
])("reads a table with %s", async (_how, saved, format) => {
  expect(await read(saved, { keyField: "name", ...format })).toMatchObject({
    keys: ["Lind, Åsa", "Cole"],
    values: VALUES,
    error: "",
  });
});

it("reads any cells back, however the input is cut", async () => {
  const cell = fc.string({ unit: fc.constantFrom(...'a é€,;\t|"\r\n'.split("")) });
  const rows = fc.array(fc.record({ a: cell.map((text) => `x${text}`), b: cell }), {
    maxLength: 15,
  });
  const separators = fc.constantFrom(",", ";", "\t");
  await fc.assert(
    fc.property(
      rows,
      separators,
      fc.integer({ min: 1, max: 99 }),
      async (table, separator, size) => {
        const quoted = (text: string): string =>
          /["\r\n]/.test(text) || text.includes(separator)
            ? `"${text.replaceAll('"', '""')}"`
            : text;
        const lines = [{ a: "a", b: "b" }, ...table].map(
          ({ a, b }) => quoted(a) + separator + quoted(b),
        );
        expect(await read(lines.join("\r\n"), {}, size)).toMatchObject({
          values: table,
          error: "",
        });
      },
    ),
  );
});

it.each<[string, unknown, CsvFormat?]>([
  ["name;price, net\nnail;2\n", { name: "nail", "price, net": "2" }, { separator: ";" }],
  ['name\n"nail; 5, long"\n', { name: "nail; 5, long" }],
  ["name\nnail; 5, long\n", { name: "nail; 5, long" }, { separator: "\t" }],
  ['name\tsize\nnail\t5" long\n', { name: "nail", size: '5" long' }],
  [",name\n0,nail\n", { "": "0", name: "nail" }],
  ["name,size\nnail,\n", { name: "nail", size: null }, { nullMarker: "" }],
  ["name\nnail\n", { name: "nail" }],
])("reads %j", async (saved, value, format) => {
  expect(await read(saved, format)).toMatchObject({ keys: [null], values: [value], error: "" });
});

it("keeps the blanks of cells if the separator is given, and says so", async () => {
  const { keys, notes } = await read("name, id\nAnn, 7\n", { keyField: "id", separator: "," });
  expect(keys).toEqual([" 7"]);
  expect(notes.join()).toMatch(/spaces are kept in cells.*the key " 7" is stored with its spaces/);
});

it.each<[string, CsvFormat, number]>([
  ["name,city,id\nAnn, Oslo, 7\nBo, Rome, 8\n", {}, 1],
  ["Ann, Oslo, 7\n", { columns: "name,city,id" }, 1],
  ["name, city, id\nAnn, Oslo, 7\n", {}, 0],
  ["name,city,id\nAnn, Oslo,7\nBo, , \n", {}, 0],
])(
  "warns once if every separator of a row has a space after it: %j",
  async (saved, format, count) => {
    const { notes } = await read(saved, format);
    expect(notes.filter((note) => note.includes("spaces are kept"))).toHaveLength(count);
  },
);

it("says which line it took for the heading", async () => {
  expect((await read("Ann,Oslo\nBo,Bergen\n")).notes).toEqual([
    'line 1 is the header row; the columns are "Ann", "Oslo"',
  ]);
});

it.each<[string | Uint8Array, string]>([
  ['Dahl,"open\nEk,2\n', "has a quote that is never closed"],
  ['Dahl,"5" nail"\n', "has text after a closing quote"],
  ['Dahl,5" nail\n', "has a quote within a cell"],
  ["Dahl,1,5\n", "has 3 cells where the header row has 2"],
  ["Dahl\n", "has 1 cell where the header row has 2"],
  [",1\n", 'has an empty "name"'],
  [Buffer.from("Möller,1\n", "latin1"), "is not UTF-8"],
])("stops at the row %j, after those before it", async (row, why) => {
  const saved = Buffer.concat([Buffer.from(TABLE), Buffer.from(row)]);
  const { values, error } = await read(saved, { keyField: "name" }, 1000);
  expect(values).toEqual(VALUES);
  expect(error).toContain(`line 5 of the input ${why}`);
});

it.each<[string, string, CsvFormat?]>([
  ["name;price, net\nnail;2\n", "choose one with --separator"],
  ["name\nnail;\n", "line 2 of the input has a separator, but the header row has none"],
  [`Customers\n${between(";")}`, "--heading-line to skip a title"],
  [`Customers,\n${TABLE}`, "--heading-line to skip a title"],
  ["a,,b\n1,2,3\n", "column 2, which has no name"],
  ["a,a\n1,2\n", 'two columns are named "a"'],
  [TABLE, 'did you mean "name"?', { keyField: "nme" }],
])("stores nothing of %j", async (saved, why, format) => {
  expect(await read(saved, format)).toMatchObject({
    values: [],
    error: expect.stringContaining(why),
  });
});

it("stores no line of a title", async () => {
  expect(await read(`Customers\nMarch 2024\n\n${between(";")}`, {}, 1000)).toMatchObject({
    values: [],
    error: expect.stringContaining("--heading-line to skip a title"),
  });
});

it("yields rows while the input goes on", async () => {
  async function* endless() {
    yield Buffer.from("id,name\n");
    for (let count = 0; count < 1000; count++) yield Buffer.from("1,Ann\n");
    throw new Error("read too far");
  }
  for await (const entries of readCsv(endless(), {}, () => {})) {
    if (entries.some((entry) => entry.toRecord() !== undefined)) return;
  }
  expect.unreachable();
});
