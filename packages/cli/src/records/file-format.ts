import { decodeUtf8 } from "@stratalog/base";
import { namedSeparator, rowsOf, SEPARATORS } from "./csv-separator.ts";

/** What `textFormatOf` says of JSON as an editor saves it. */
export const INDENTED_JSON =
  "JSON over several lines; use `jq -c .` for one value per line, or `jq -c '.[]'` for " +
  "one item per line";

const SAVE_AS_CSV = "save it as CSV, which --csv reads";
const CONVERT = "convert it to lines of JSON first";
/** The first bytes of formats, in hex. */
const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^1f8b08/, "a gzip file; pipe it through `gzip -dc`"],
  [/^28b52ffd/, "a zstd file; pipe it through `zstd -dc`"],
  [/^425a683.314159265359/, "a bzip2 file; pipe it through `bzip2 -dc`"],
  [/^fd377a585a00/, "an xz file; pipe it through `xz -dc`"],
  [/^04224d18/, "an lz4 file; pipe it through `lz4 -dc`"],
  [/^504b0304/, `a zip archive or a workbook; unpack it, or ${SAVE_AS_CSV}`],
  [/^d0cf11e0a1b11ae1/, `an old Excel or Office file; ${SAVE_AS_CSV}`],
  [/^5041523115/, `a Parquet file; ${CONVERT}`],
  [/^4f626a01/, `an Avro container file; ${CONVERT}`],
  [/^53514c69746520666f726d6174203300/, `an SQLite database; ${CONVERT}`],
  [/^255044462d/, "a PDF file"],
  [/^(?:89504e470d0a|ffd8ff)/, "an image"],
];
const SIGNATURE_BYTES = 16;
const SAMPLE_BYTES = 8 * 1024;
const COLUMN_NAME = /^ ?(?:\p{L}[\p{L}\d _./()%#-]{0,40}|"")$/u;

/** Names the binary format of an input with these first bytes, and what to do about it. */
export function binaryFormatOf(start: Uint8Array): string | undefined {
  const hex = Buffer.from(start.subarray(0, SIGNATURE_BYTES)).toString("hex");
  return SIGNATURES.find(([signature]) => signature.test(hex))?.[1];
}

/** Names the format of a text whose records are not its lines, and what to do about it. */
export function textFormatOf(start: Uint8Array, file = ""): string | undefined {
  const text = decodeUtf8(start.subarray(0, SAMPLE_BYTES));
  if (/^\s*[[{][ \t]*\r?\n/.test(text)) return INDENTED_JSON;
  if (/^<\?xml[^\n]*\?>\s*\n/.test(text)) return `XML; ${CONVERT}`;
  // The commas and quotes of JSON, also after a key, are no cells.
  if (/^[^\n"]*[[{]/.test(text)) return undefined;
  const isTable = /\.[ct]sv$/i.test(file) || namedSeparator(text) !== undefined || hasColumns(text);
  return isTable ? "CSV or TSV; use --csv to read its header row and quotes" : undefined;
}

/** Whether rows have equally many cells, under a heading or with quotes. `key,value` has neither. */
function hasColumns(text: string): boolean {
  const rows = rowsOf(text);
  return SEPARATORS.some((separator) => {
    const [names = [], ...below] = rows.map((row) => row.split(separator));
    if (names.length < 2 || below.length === 0) return false;
    if (below.some((cells) => cells.length !== names.length)) return false;
    if ([names, ...below].some((cells) => cells.slice(0, -1).includes('""'))) return true;
    const isNames = (cells: readonly string[]): boolean =>
      cells.every((cell) => COLUMN_NAME.test(cell));
    return isNames(names) && (names.length > 2 || !below.some(isNames));
  });
}
