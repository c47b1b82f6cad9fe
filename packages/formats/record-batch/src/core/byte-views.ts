import { decodeUtf8Range } from "@stratalog/base";
import { HeaderCursor } from "./header-cursor.ts";
import type { RecordHeader } from "./record.ts";

type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Uint8Array;

/** The class in which `subarray` would make a view of these bytes, so that a Buffer gives Buffers. */
export function viewClassOf(bytes: Uint8Array): ViewClass {
  return Reflect.get(bytes.constructor, Symbol.species) as ViewClass;
}

/** Reads the fields of the records in one array, at any time after a cursor has located them. */
export class ByteViews {
  readonly bytes: Uint8Array;
  readonly #class: ViewClass;
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;
  #data: DataView | undefined;
  /** Those of the last record, because the next one mostly has the same. */
  #headerNames: string[] | undefined;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#class = viewClassOf(bytes);
    this.#buffer = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
  }

  /** The whole array, for loops that read many integers. */
  get data(): DataView {
    return (this.#data ??= new DataView(this.#buffer, this.#byteOffset, this.bytes.length));
  }

  /**
   * A view, or null for a negative length. `subarray` looks up class, buffer and offset at each
   * call, and takes three times as long.
   */
  of(start: number, length: number): Uint8Array | null {
    return length < 0 ? null : new this.#class(this.#buffer, this.#byteOffset + start, length);
  }

  text(start: number, length: number): string {
    return decodeUtf8Range(this.bytes, start, start + length);
  }

  /** The headers that follow a record's value, with their own values as views. */
  headers(valueEnd: number): RecordHeader[] {
    const names = (this.#headerNames ??= []);
    const headers: RecordHeader[] = [];
    for (const header = new HeaderCursor(this.bytes, valueEnd); header.next();) {
      let key = names[headers.length];
      if (key === undefined || !this.#isNamed(header, key)) {
        key = names[headers.length] = this.text(header.nameStart, header.nameLength);
      }
      headers.push({ key, value: this.of(header.valueStart, header.valueLength) });
    }
    return headers;
  }

  /** The value of the last of those headers with a name; undefined if it is missing or null. */
  headerText(valueEnd: number, name: string): string | undefined {
    let text: string | undefined;
    for (const header = new HeaderCursor(this.bytes, valueEnd); header.next();) {
      if (!this.#isNamed(header, name)) continue;
      text = header.valueLength < 0 ? undefined : this.text(header.valueStart, header.valueLength);
    }
    return text;
  }

  /** Decodes the name only if it is not ASCII. */
  #isNamed({ nameStart, nameLength }: HeaderCursor, name: string): boolean {
    if (name.length > nameLength) return false;
    for (let at = 0; at < nameLength; at++) {
      const byte = this.bytes[nameStart + at] as number;
      if (byte >= 0x80) return this.text(nameStart, nameLength) === name;
      if (at === name.length || byte !== name.charCodeAt(at)) return false;
    }
    return true;
  }
}
