import { formatBytes } from "@stratalog/base";
import { type DeadLetter, originalHeaders, readDeadLetter } from "@stratalog/client";
import type { ComponentChildren } from "preact";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, setParameters } from "../../browser/route.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { plainText } from "../../core/byte-content.ts";
import { hexText, previewOf } from "../../core/byte-text.ts";
import {
  type PlacedRecord,
  payloadBytesOf,
  placeText,
  type PlaceInTopic,
  valueSchemaId,
} from "../../core/record-row.ts";
import { CopyButton } from "../../components/controls.tsx";
import { DetailList, SidePanel } from "../../components/layout.tsx";
import { LoadNote } from "../../components/notes.tsx";
import { ClientText, Moment, PreviewText, RecordLink } from "../../components/texts.tsx";
import { ValueView } from "../../components/value-view.tsx";

const FIELD_BYTES = 2_000;
const HEADERS_SHOWN = 200;
const STACK_LENGTH_SHOWN = 20_000;

/** One whole record. It is read by its place, so a link to it needs no list. */
export function RecordPanel({
  topic,
  place,
  actions,
}: {
  topic: string;
  place: PlaceInTopic;
  actions: (record: PlacedRecord) => ComponentChildren;
}) {
  const loaded = useLoaded(
    () => inWorker("loadDecoded", topic, [place]),
    [topic, placeText(place)],
  );
  const record = loaded.data?.[0];
  return (
    <SidePanel
      title={`Partition ${place.partition}, offset ${place.offset}`}
      tools={<CopyButton label="Copy link" text={() => location.href} />}
      onClose={() => setParameters({ record: undefined })}
    >
      <LoadNote of={loaded} />
      {record && <div class="bar">{actions(record)}</div>}
      {record && <RecordDetails topic={topic} record={record} />}
    </SidePanel>
  );
}

export function RecordDetails({ topic, record }: { topic: string; record: PlacedRecord }) {
  const { key, value, decoded } = record;
  const schemaId = valueSchemaId(record);
  const letter = readDeadLetter(record.headers);
  const headers = letter === undefined ? record.headers : originalHeaders(record.headers);
  return (
    <>
      {letter && <LetterFailure letter={letter} />}
      <DetailList
        details={{
          Key: (
            <div class="bar apart">
              <PreviewText preview={previewOf(key, FIELD_BYTES, decoded?.key)} whenNull="no key" />
              {key && key.length > 0 && key.length <= FIELD_BYTES && (
                <a href={historyLink(letter?.topic ?? topic, key)}>History of this key</a>
              )}
            </div>
          ),
          Time: <Moment timeMs={record.timestampMs} />,
          Size: formatBytes(payloadBytesOf(record)),
          ...(schemaId !== undefined && { "Schema id": schemaId }),
          ...(decoded?.value?.message && { Message: <ClientText text={decoded.value.message} /> }),
        }}
      />
      <SchemaProblem part="key" record={record} />
      <SchemaProblem part="value" record={record} />
      <ValueView
        bytes={value}
        json={decoded?.value?.json}
        fileName={`${topic}-${placeText(record)}.bin`}
      />
      {headers.length > 0 && (
        <div class="stack tight">
          <h3>Headers{headers.length > HEADERS_SHOWN && `, the first ${HEADERS_SHOWN}`}</h3>
          <dl class="details">
            {headers.slice(0, HEADERS_SHOWN).map((header, index) => (
              <div key={index}>
                <dt class="mono">
                  <ClientText text={header.key} />
                </dt>
                <dd>
                  <PreviewText preview={previewOf(header.value, FIELD_BYTES)} whenNull="null" />
                </dd>
              </div>
            ))}
          </dl>
        </div>
      )}
    </>
  );
}

/** Why a key or value with the id of a schema is not shown as JSON, or not all of it. */
export function SchemaProblem({ part, record }: { part: "key" | "value"; record: PlacedRecord }) {
  const { problem, json } = record.decoded?.[part] ?? {};
  if (problem === undefined) return null;
  return (
    <p role="note">
      The {part} is {json === undefined ? "shown as bytes" : "not all shown"}:{" "}
      <ClientText text={problem} />.
    </p>
  );
}

function historyLink(topic: string, bytes: Uint8Array): string {
  const key = plainText(bytes);
  return linkTo(
    ["topics", topic, "history"],
    key === undefined ? { keyhex: hexText(bytes) } : { key },
  );
}

function LetterFailure({ letter }: { letter: DeadLetter }) {
  return (
    <>
      <div class="callout" data-tone="bad">
        <h3>Why it failed</h3>
        <p>
          <ClientText text={letter.error} />{" "}
          <code>
            <ClientText text={letter.code} />
          </code>
        </p>
      </div>
      {letter.stack !== undefined && (
        <pre class="value" tabIndex={0} role="group" aria-label="Stack trace">
          <ClientText text={letter.stack} lengthMax={STACK_LENGTH_SHOWN} />
        </pre>
      )}
      <DetailList
        details={{
          Origin: <RecordLink topic={letter.topic} place={letter} />,
          Group:
            letter.group === "" ? (
              "none"
            ) : (
              <a href={linkTo(["groups", letter.group])}>
                <ClientText text={letter.group} />
              </a>
            ),
          Attempts: letter.attempts,
          "Failed at": <Moment timeMs={letter.failedAtMs} />,
        }}
      />
      <hr />
    </>
  );
}
