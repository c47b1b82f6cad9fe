import { CodedError, encodeUtf8, formatBytes } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import { useState } from "preact/hooks";
import { unframed, plainText } from "../../core/byte-content.ts";
import { hexText } from "../../core/byte-text.ts";
import { isJson } from "../../core/json-text.ts";
import { lineEndingOf } from "../../core/line-ending.ts";
import type { RecordParts } from "../../core/record-export.ts";
import type { PlacedRecord } from "../../core/record-row.ts";
import { sendOneRecord } from "../../data/sending.ts";
import { Button, TextField } from "../../components/controls.tsx";
import { FormDialog } from "../../components/dialog.tsx";
import { showToast } from "../../components/notes.tsx";
import { RecordLink } from "../../components/texts.tsx";
import { CopyWarnings } from "./copy-warnings.tsx";

/** A text field with more would freeze the page. */
const EDITED_BYTES_MAX = 256 * 1024;
const NO_BYTES: Uint8Array = new Uint8Array();

interface SendProps {
  topic: string;
  onSent?: () => void;
}

async function send(
  { topic, onSent }: SendProps,
  record: RecordParts,
  partition?: number,
): Promise<void> {
  const place = await sendOneRecord(topic, record, partition);
  showToast(
    <>
      Sent to <RecordLink topic={topic} place={place} />
    </>,
  );
  onSent?.();
}

export function SendAgainDialog(props: SendProps & { record: PlacedRecord }) {
  const { topic, record } = props;
  return (
    <FormDialog
      title="Send this record again"
      verb="Send"
      submit={() => send(props, record, record.partition)}
    >
      <p>
        The same key, value and headers are appended to partition {record.partition} of {topic}.
        Every group that reads the topic gets them again.
      </p>
      <CopyWarnings topic={topic} record={record} repeatsKey />
    </FormDialog>
  );
}

/**
 * Sends a new record, or an edited copy. A part that is not edited keeps its exact bytes. A copy
 * keeps its partition while it keeps its key, because its producer may hash keys in another way.
 */
export function SendDialog(props: SendProps & { record?: RecordParts & { partition: number } }) {
  const { record: original } = props;
  const [parts, setParts] = useState({
    key: original?.key ?? null,
    value: original?.value ?? NO_BYTES,
    headers: original?.headers ?? [],
  });
  const [isNull, setNull] = useState(original?.value === null);
  const [typed, setTyped] = useState<string>();
  const { key, headers } = parts;
  const value = isNull ? null : parts.value;
  const record = { key, value, headers };
  const isSameKey =
    original !== undefined && hexText(key ?? NO_BYTES) === hexText(original.key ?? NO_BYTES);
  const partition = typed ?? (isSameKey ? String(original.partition) : "");
  const edit = (change: Partial<typeof parts>): void => setParts({ ...parts, ...change });
  const submit = async (): Promise<void> => {
    const sent = { ...record, headers: namedHeaders(headers, original?.headers ?? []) };
    await send(props, sent, partition === "" ? undefined : Number(partition));
  };
  return (
    <FormDialog title={`Send a record to ${props.topic}`} verb="Send" submit={submit}>
      <div class="fields">
        <BytesField
          label="Key"
          bytes={key}
          original={original?.key}
          onChange={(bytes) => edit({ key: bytes.length === 0 ? null : bytes })}
        />
        <TextField
          label="Partition"
          isNumber
          placeholder={key === null ? "Any" : "Chosen by the key"}
          value={partition}
          onChange={setTyped}
        />
      </div>
      {value !== null && (
        <BytesField
          label="Value"
          rows={8}
          bytes={value}
          original={original?.value}
          onChange={(bytes) => edit({ value: bytes })}
        />
      )}
      {headers.map((header, index) => (
        <HeaderFields
          key={index}
          header={header}
          onChange={(changed) => edit({ headers: headers.with(index, changed) })}
          onRemove={() => edit({ headers: headers.toSpliced(index, 1) })}
        />
      ))}
      <div class="bar apart">
        <Button
          icon="plus"
          label="Add header"
          onClick={() => edit({ headers: [...headers, { key: "", value: NO_BYTES }] })}
        />
        <label class="bar">
          <input type="checkbox" checked={isNull} onChange={() => setNull(!isNull)} />
          Null value (a deletion)
        </label>
      </div>
      <CopyWarnings topic={props.topic} record={record} repeatsKey={isSameKey} />
    </FormDialog>
  );
}

/** Leaves out blank rows, and refuses a value without a name. A copy keeps its unedited headers. */
function namedHeaders(rows: readonly RecordHeader[], copied: readonly RecordHeader[]) {
  const isNamed = (row: RecordHeader): boolean => row.key.trim() !== "" || copied.includes(row);
  const unnamed = rows.findIndex((row) => !isNamed(row) && (row.value?.length ?? 0) > 0);
  if (unnamed < 0) return rows.filter(isNamed);
  const message = `header ${unnamed + 1} has a value but no name: type its name, or remove it`;
  throw new CodedError("INVALID_REQUEST", message);
}

function HeaderFields(props: {
  header: RecordHeader;
  onChange: (header: RecordHeader) => void;
  onRemove: () => void;
}) {
  const { header, onChange, onRemove } = props;
  return (
    <div class="fields">
      <TextField
        label="Header name"
        value={header.key}
        isDisabled={lineEndingOf(header.key, { isMultiline: false }) === undefined}
        onChange={(name) => onChange({ ...header, key: name })}
      />
      <BytesField
        label="Header value"
        bytes={header.value}
        onChange={(bytes) => onChange({ ...header, value: bytes })}
      />
      <Button variant="icon" icon="close" label="Remove header" onClick={onRemove} />
    </div>
  );
}

function BytesField({
  bytes,
  original,
  onChange,
  ...field
}: {
  label: string;
  rows?: number;
  bytes: Uint8Array | null;
  /** The schema id of these bytes stays before the edited JSON. */
  original?: Uint8Array | null | undefined;
  onChange: (bytes: Uint8Array) => void;
}) {
  const given = bytes ?? NO_BYTES;
  const first = original ?? NO_BYTES;
  const { schemaId, payload, mayBeText } = unframed(first);
  const frame = first.subarray(0, first.length - payload.length);
  const isEditable = mayBeText && given.length <= EDITED_BYTES_MAX;
  const decoded = isEditable ? plainText(given.subarray(frame.length)) : undefined;
  const ending = lineEndingOf(decoded ?? "", { isMultiline: field.rows !== undefined });
  const text = ending === undefined ? undefined : decoded?.replaceAll(ending, "\n");
  const isBroken = text !== undefined && /^\s*[{[]/.test(text) && !isJson(text);
  const change = (typed: string): void => {
    const edited = encodeUtf8(typed.replaceAll("\n", ending ?? "\n"));
    onChange(frame.length === 0 || typed === "" ? edited : Uint8Array.from([...frame, ...edited]));
  };
  const schemaHint =
    schemaId !== undefined &&
    `It is sent with the id of schema ${schemaId}, and not checked against it.`;
  return (
    <TextField
      {...field}
      value={text ?? `${formatBytes(given.length)}, sent as they are`}
      isDisabled={text === undefined}
      hint={isBroken ? "This is not valid JSON. It is sent unchanged." : text && schemaHint}
      onChange={change}
    />
  );
}
