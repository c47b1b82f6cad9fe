import { encodeUtf8, formatBytes } from "@stratalog/base";
import { readDeadLetter } from "@stratalog/client";
import type { TopicDescription } from "@stratalog/protocol";
import { isErasureRecord } from "@stratalog/record-batch";
import { useMemo } from "preact/hooks";
import { linkTo, parameter, setParameters } from "../../browser/route.ts";
import { useShortcuts } from "../../browser/shortcuts.ts";
import { type PlacedRecord, placeText } from "../../core/record-row.ts";
import { sendSnippet } from "../../core/snippets.ts";
import type { LiveMode } from "../../data/record-feed.ts";
import { CodeButton, CodeSample } from "../../components/code-sample.tsx";
import { Button } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { Callout, EmptyState } from "../../components/notes.tsx";
import { PreviewText } from "../../components/texts.tsx";
import { MarkNotice } from "./erasure-note.tsx";
import { FilterBar, queryInRoute, RangeControls, useTyped } from "./query-controls.tsx";
import { RecordBrowser } from "./record-browser.tsx";
import type { RecordColumn } from "./record-list.tsx";
import { SendAgainDialog, SendDialog } from "./send-dialog.tsx";

const COLUMNS: readonly RecordColumn[] = [
  { title: "Partition", width: "partition", cell: ({ partition }) => partition },
  { title: "Offset", width: "offset", cell: ({ offset }) => offset },
  {
    title: "Key",
    width: "key",
    cell: ({ key }) => <PreviewText preview={key} whenNull="no key" />,
  },
  {
    title: "Value",
    width: "rest",
    cell: ({ value }) => <PreviewText preview={value} whenNull="deletion" />,
  },
  { title: "Size", width: "size", cell: ({ sizeBytes }) => formatBytes(sizeBytes) },
];
const SAMPLE = { key: encodeUtf8("k-1"), value: encodeUtf8("hello"), headers: [] };

/** The records of a topic. They are read again when `revision` changes, which `onStale` asks for. */
export function RecordsTab({
  topic,
  revision,
  onStale,
}: {
  topic: TopicDescription;
  revision: number;
  onStale: () => void;
}) {
  const { name, topicId, partitions } = topic;
  const asked = (["on", "paused"] as const).find((mode) => mode === parameter("live"));
  const live: LiveMode = parameter("from") === "" ? (asked ?? "off") : "off";
  const hasLeaders = partitions.every(({ leaderId }) => leaderId !== undefined);
  const inputs = [
    topicId,
    revision,
    live === "off" && hasLeaders,
    useTyped("q", "at"),
    parameter("from"),
    parameter("partition"),
  ];
  const query = useMemo(() => queryInRoute(name), inputs);
  const togglePause = (): void => setParameters({ live: live === "on" ? "paused" : "on" });
  const toggleLive = (): void =>
    setParameters({ live: live === "off" ? "on" : undefined, from: undefined, at: undefined });
  useShortcuts({ " ": live === "off" ? undefined : togglePause });
  const empty = (
    <EmptyState title="This topic is empty">
      <p>Send one with the button above, or from a terminal. Live shows them as they arrive.</p>
      <CodeSample snippet={sendSnippet(name, SAMPLE)} />
    </EmptyState>
  );
  return (
    <>
      <FilterBar>
        <RangeControls partitionCount={partitions.length} />
        <Button icon="play" label="Live" isPressed={live !== "off"} onClick={toggleLive} />
        {live === "off" ? (
          <Button variant="icon" icon="reload" label="Read again" onClick={onStale} />
        ) : (
          <Button icon="pause" label="Pause" isPressed={live === "paused"} onClick={togglePause} />
        )}
      </FilterBar>
      {typeof query === "string" ? (
        <Callout tone="bad">{query}</Callout>
      ) : (
        <RecordBrowser
          query={query}
          live={live}
          columns={COLUMNS}
          empty={empty}
          actions={(record) => <RecordActions topic={name} record={record} onSent={onStale} />}
        />
      )}
    </>
  );
}

function RecordActions(props: { topic: string; record: PlacedRecord; onSent: () => void }) {
  const { topic, record } = props;
  if (isErasureRecord(record)) return <MarkNotice topic={topic} />;
  return (
    <>
      {readDeadLetter(record.headers) === undefined ? (
        <>
          <Button
            changesCluster
            label="Send again"
            needs={[["produce", topic]]}
            onClick={() => openDialog(<SendAgainDialog {...props} />)}
          />
          <Button
            changesCluster
            label="Edit and send"
            needs={[["produce", topic]]}
            onClick={() => openDialog(<SendDialog {...props} />)}
          />
        </>
      ) : (
        <a
          class="button"
          data-variant="primary"
          href={linkTo(["dead-letters", topic], { record: placeText(record) })}
        >
          Open in dead letters
        </a>
      )}
      <CodeButton
        title="Send this record from code"
        snippet={sendSnippet(topic, record, record.partition)}
      />
    </>
  );
}
