import { decodeUtf8, encodeBase64 } from "@stratalog/base";
import { useMemo, useState } from "preact/hooks";
import { parameter, setParameters } from "../browser/route.ts";
import { saveFile } from "../browser/take-out.ts";
import { unframed, contentText } from "../core/byte-content.ts";
import { hexDump, hexText, visible } from "../core/byte-text.ts";
import { indentJson, jsonIn } from "../core/json-text.ts";
import { Button, CopyButton, Segments } from "./controls.tsx";
import { Pager } from "./data-table.tsx";
import { ColouredJson } from "./texts.tsx";

/** A large value is shown part by part. A multiple of 3 for base64, and of a row of hex. */
const PART_LENGTH = 24 * 1024;
/** Indenting more would freeze the page. */
const JSON_BYTES_MAX = 2 * 1024 * 1024;

type Format = "JSON" | "Text" | "Hex" | "Base64";

interface Value {
  readonly bytes: Uint8Array;
  /** What a schema makes of the bytes. */
  readonly json?: string | undefined;
}

interface Rendering {
  readonly length: number;
  part(start: number, end: number): string;
  whole(): string;
}

/** The formats that fit a value, the best first. */
function formatsOf({ bytes, json }: Value): readonly [Format, ...Format[]] {
  const text = json ?? contentText(bytes);
  if (text === undefined) return ["Hex", "Text", "Base64"];
  return (json ?? bytes).length <= JSON_BYTES_MAX && jsonIn(text) !== undefined
    ? ["JSON", "Text", "Hex", "Base64"]
    : ["Text", "Hex", "Base64"];
}

function renderingOf({ bytes, json }: Value, format: Format): Rendering {
  const { length } = bytes;
  if (format === "Hex")
    return {
      length,
      part: (start, end) => hexDump(bytes.subarray(start, end), start),
      whole: () => hexText(bytes),
    };
  if (format === "Base64")
    return {
      length,
      part: (start, end) => encodeBase64(bytes.subarray(start, end)),
      whole: () => encodeBase64(bytes),
    };
  const plain = json ?? decodeUtf8(unframed(bytes).payload);
  const text = format === "JSON" ? indentJson(plain) : plain;
  return { length: text.length, part: (start, end) => text.slice(start, end), whole: () => text };
}

/** A value of any size as JSON, text, hex or base64. The last two include its schema id. */
export function ValueView({
  bytes,
  json,
  fileName,
}: Pick<Value, "json"> & { bytes: Uint8Array | null; fileName: string }) {
  if (bytes === null)
    return <p class="muted">The value is null, which marks the deletion of its key.</p>;
  if (bytes.length === 0) return <p class="muted">The value is empty.</p>;
  return <FormattedBytes bytes={bytes} json={json} fileName={fileName} />;
}

function FormattedBytes({ bytes, json, fileName }: Value & { fileName: string }) {
  const formats = useMemo(() => formatsOf({ bytes, json }), [bytes, json]);
  const format = formats.find((each) => each.toLowerCase() === parameter("as")) ?? formats[0];
  const rendering = useMemo(() => renderingOf({ bytes, json }, format), [bytes, json, format]);
  const [wanted, setWanted] = useState(0);
  const count = Math.ceil(rendering.length / PART_LENGTH);
  const index = Math.min(wanted, count - 1);
  const content = useMemo(() => {
    const text = rendering.part(index * PART_LENGTH, (index + 1) * PART_LENGTH);
    return format === "JSON" ? <ColouredJson json={text} /> : visible(text);
  }, [rendering, index]);
  return (
    <div class="stack tight">
      <div class="bar">
        <Segments
          label="Format"
          choices={formats}
          value={format}
          onChange={(as) => setParameters({ as: as.toLowerCase() })}
        />
        <span class="grow" />
        <CopyButton label="Copy value" text={() => rendering.whole()} />
        <Button
          variant="icon"
          icon="save"
          label="Save value"
          onClick={() => saveFile(fileName, [bytes.slice()])}
        />
      </div>
      <pre class="value" tabIndex={0} role="group" aria-label="Value">
        {content}
      </pre>
      <Pager noun="Part" index={index} count={count} onChange={setWanted} />
    </div>
  );
}
