import { decodeUtf8Strict, encodeUtf8, formatBytes } from "@stratalog/base";
import type { RecordHeader } from "@stratalog/record-batch";
import { useState } from "preact/hooks";
import { isJson } from "../../core/json-text.ts";
import { lineEndingOf } from "../../core/line-ending.ts";
import type { RecordParts } from "../../core/record-export.ts";
import type { PlacedRecord } from "../../core/record-row.ts";
import { sendOneRecord } from "../../data/sending.ts";
import { Button, TextField } from "../../parts/controls.tsx";
import { FormDialog } from "../../parts/dialog.tsx";
import { showToast } from "../../parts/notes.tsx";
import { RecordLink } from "../../parts/texts.tsx";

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
    </FormDialog>
  );
}

/** Sends a new record, or an edited copy. A part that is not edited keeps its exact bytes. */
export function SendDialog(props: SendProps & { record?: RecordParts }) {
  const [record, setRecord] = useState<RecordParts>(
    props.record ?? { key: null, value: NO_BYTES, headers: [] },
  );
  const [partition, setPartition] = useState("");
  const { key, value, headers } = record;
  const edit = (change: Partial<RecordParts>): void => setRecord({ ...record, ...change });
  return (
    <FormDialog
      title={`Send a record to ${props.topic}`}
      verb="Send"
      submit={() => send(props, record, partition === "" ? undefined : Number(partition))}
    >
      <div class="fields">
        <BytesField
          label="Key"
          bytes={key}
          onChange={(bytes) => edit({ key: bytes.length === 0 ? null : bytes })}
        />
        <TextField
          label="Partition"
          isNumber
          placeholder={key === null ? "Any" : "That of the key"}
          value={partition}
          onChange={setPartition}
        />
      </div>
      {value !== null && (
        <BytesField
          label="Value"
          rows={8}
          bytes={value}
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
          <input
            type="checkbox"
            checked={value === null}
            onChange={() =>
              edit({ value: value === null ? (props.record?.value ?? NO_BYTES) : null })
            }
          />
          Null value (a deletion)
        </label>
      </div>
    </FormDialog>
  );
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
      <Button look="icon" icon="close" label="Remove header" onClick={onRemove} />
    </div>
  );
}

function BytesField({
  bytes,
  onChange,
  ...field
}: {
  label: string;
  rows?: number;
  bytes: Uint8Array | null;
  onChange: (bytes: Uint8Array) => void;
}) {
  const given = bytes ?? NO_BYTES;
  const decoded = given.length > EDITED_BYTES_MAX ? undefined : decodeUtf8Strict(given);
  const ending = lineEndingOf(decoded ?? "", { isMultiline: field.rows !== undefined });
  const text = ending === undefined ? undefined : decoded?.replaceAll(ending, "\n");
  const isBroken = text !== undefined && /^\s*[{[]/.test(text) && !isJson(text);
  return (
    <TextField
      {...field}
      value={text ?? `${formatBytes(given.length)}, sent as they are`}
      isDisabled={text === undefined}
      hint={isBroken && "This is not valid JSON. It is sent as it stands."}
      onChange={(typed) => onChange(encodeUtf8(typed.replaceAll("\n", ending ?? "\n")))}
    />
  );
}
