import { encodeUtf8 } from "@stratalog/base";
import { BatchBuilder } from "../core/batch-builder.ts";
import { replaceRecords } from "../core/codec.ts";
import type { Compression } from "../core/compression.ts";

/** A compressed batch whose compressed part another implementation wrote. */
export interface ForeignBatch {
  /** The writer, and what is particular about its output. */
  readonly name: string;
  readonly compression: Compression;
  readonly bytes: Uint8Array;
  /** Keys and values of its records. */
  readonly records: readonly { readonly key: string; readonly value: string }[];
}

/** A batch as recorded. Value N is "value N " as often as `repeats` says; key N is "key-N". */
interface Recording {
  readonly name: string;
  readonly compression: Compression;
  readonly recordCount: number;
  readonly repeats: number;
  /** In base64: the whole batch, or the part after its header. */
  readonly content: "batch" | "records";
  readonly base64: string;
}

// Java's batches were built by `MemoryRecords.builder` of kafka-clients 4.1.1, with snappy-java 1.1.10.7
// and lz4-java 1.8.0. The others are the output of `snappy.compress` of python-snappy 0.7 and of
// `lz4.frame.compress` of python-lz4 4.4.5 for the records of such a batch.
const RECORDINGS: readonly Recording[] = [
  {
    name: "Java's snappy",
    compression: "snappy",
    recordCount: 3,
    repeats: 1,
    content: "batch",
    base64:
      "AAAAAAAAAAAAAAB6AAAAAAI3IoNCAAIAAAACAAABi8/laAAAAAGLz+VoAgAAAAAAAAAHAAEAAAAoAAAAA4JTTkFQ" +
      "UFkAAAAAAQAAAAEAAAA1PFwmAAAACmtleS0wEHZhbHVlIDAgACYAAgIFFAAxDRQAMQEUBAQEBRQoMhB2YWx1ZSAy" +
      "IAA=",
  },
  {
    name: "Java's snappy in two parts",
    compression: "snappy",
    recordCount: 4,
    repeats: 1100,
    content: "batch",
    base64:
      "AAAAAAAAAAAAAAckAAAAAAKr71lOAAIAAAADAAABi8/laAAAAAGLz+VoAwAAAAAAAAAHAAEAAAAoAAAABIJTTkFQ" +
      "UFkAAAAAAQAAAAEAAAZZgIACWNqJAQAAAAprZXktMMCJAXZhbHVlIDAg/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggAXggAAAAOcCIE" +
      "AgIScCIAMSJwIgAxGnAi/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA" +
      "/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggA/ggARggAEnAiBAQEEnAiADIicCIAMhpwIv4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4IAP4I" +
      "AEYIABJwIgQGBhJwIgAzInAiADMacCL+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+" +
      "CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+" +
      "CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+" +
      "CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+" +
      "CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CABKCAAAAACCwBMcYWx1" +
      "ZSAzIHb+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+" +
      "CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CAD+CADaCAAAAA==",
  },
  {
    name: "Python's snappy, without framing",
    compression: "snappy",
    recordCount: 3,
    repeats: 1,
    content: "records",
    base64: "PFwmAAAACmtleS0wEHZhbHVlIDAgACYAAgIFFAAxDRQAMQEUBAQEBRQoMhB2YWx1ZSAyIAA=",
  },
  {
    name: "Java's lz4",
    compression: "lz4",
    recordCount: 3,
    repeats: 1,
    content: "batch",
    base64:
      "AAAAAAAAAAAAAAB1AAAAAAKzr0StAAMAAAACAAABi8/laAAAAAGLz+VoAgAAAAAAAAAHAAEAAAAoAAAAAwQiTRhg" +
      "QII1AAAA8QkmAAAACmtleS0wEHZhbHVlIDAgACYAAgIUABMxFAAQMRQAIQQEFACwMhB2YWx1ZSAyIAAAAAAA",
  },
  {
    name: "Java's lz4 in two blocks",
    compression: "lz4",
    recordCount: 10,
    repeats: 1000,
    content: "batch",
    base64:
      "AAAAAAAAAAAAAAJlAAAAAAJpYWvZAAMAAAAJAAABi8/laAAAAAGLz+VoCQAAAAAAAAAHAAEAAAAoAAAACgQiTRhg" +
      "QIK+AQAA/waYfQAAAAprZXktMIB9dmFsdWUgMCAIAP////////////////////////////////////////9EYQCY" +
      "fQACAk4fFDFOHxMxTh8PCAD/////////////////////////////////////////PgBOHyEEBE4fFDJOHxMyTh8P" +
      "CAD/////////////////////////////////////////PgBOHyEGBk4fFDNOHxMzTh8PCAD/////////////////" +
      "////////////////////////PgBOHyEICE4fFDROHxM0Th8PCAD/////////////////////////////////////" +
      "////PgBOHyEKCk4fFDVOHxM1Th8PCAD/////////////////////////////////////////PgBOHyEMDE4fFDZO" +
      "HxM2Th8PCAD/////////////////////////////////////////PgBOHyEODk4fFDdOHxM3Th8PCAD/////////" +
      "////////////////////////////////PgBOHyEQEE4fFDhOHxM4Th8PCAD//////2JQOCB2YWxjAAAAj3VlIDgg" +
      "dmFsCAD/////////////////////////////////u+IAmH0AEhIKa2V5LTmAfcYZEznOGQ8IAP//////////////" +
      "//////////////////////////86UGUgOSAAAAAAAA==",
  },
  {
    name: "Python's lz4 with linked blocks, their checksums, and the content's size and checksum",
    compression: "lz4",
    recordCount: 10,
    repeats: 1000,
    content: "records",
    base64:
      "BCJNGFxADDkBAAAAAAAwxQEAAP8GmH0AAAAKa2V5LTCAfXZhbHVlIDAgCAD/////////////////////////////" +
      "////////////RGEAmH0AAgJOHxQxTh8TMU4fDwgA/////////////////////////////////////////z5hAJh9" +
      "AAQETh8UMk4fEzJOHw8IAP////////////////////////////////////////8+YQCYfQAGBk4fFDNOHxMzTh8P" +
      "CAD/////////////////////////////////////////PmEAmH0ACAhOHxQ0Th8TNE4fDwgA////////////////" +
      "/////////////////////////z5hAJh9AAoKTh8UNU4fEzVOHw8IAP//////////////////////////////////" +
      "//////8+YQCYfQAMDE4fFDZOHxM2Th8PCAD/////////////////////////////////////////PmEAmH0ADg5O" +
      "HxQ3Th8TN04fDwgA/////////////////////////////////////////z5hAJh9ABAQTh8UOE4fEzhOHw8IAP//" +
      "////YlA4IHZhbFLS0K5XAAAAD3gF/////////////////////////////////8NhAJh9ABISTh8UOU4fEzlOHw8I" +
      "AP////////////////////////////////////////86UGUgOSAA+cCZQgAAAAAwz3l2",
  },
];

/** Batches in snappy and lz4 that other implementations wrote. */
export const FOREIGN_BATCHES: readonly ForeignBatch[] = RECORDINGS.map((recording) => {
  const { name, compression, recordCount, repeats, content } = recording;
  const records = Array.from({ length: recordCount }, (_, index) => {
    return { key: `key-${index}`, value: `value ${index} `.repeat(repeats) };
  });
  const recorded = new Uint8Array(Buffer.from(recording.base64, "base64"));
  const bytes =
    content === "batch" ? recorded : replaceRecords(plainBatch(records), compression, recorded);
  return { name, compression, bytes, records };
});

function plainBatch(records: ForeignBatch["records"]): Uint8Array {
  const builder = new BatchBuilder();
  for (const [index, { key, value }] of records.entries()) {
    const timestampMs = 1_700_000_000_000 + index;
    builder.append({ key: encodeUtf8(key), value: encodeUtf8(value), timestampMs });
  }
  return builder.build();
}
