import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { useLoaded } from "../../browser/loading.ts";
import type { RecordParts } from "../../core/record-export.ts";
import { hasIdWindow, hasKeyIndex } from "../../core/topic-settings.ts";
import { callApi } from "../../data/api.ts";
import { Callout } from "../../components/notes.tsx";

/** Warns before a topic gets a record again that it is meant to have once. */
export function CopyWarnings(props: { topic: string; record: RecordParts; repeatsKey?: boolean }) {
  const { topic: name, record, repeatsKey } = props;
  const topic = useLoaded(() => callApi("describeTopic", { name }), [name]).data?.topic;
  if (!topic) return null;
  return (
    <>
      {hasIdWindow(topic) && record.headers.some(({ key }) => key === MESSAGE_ID_HEADER) && (
        <Callout tone="warn">
          This topic has deduplication, but the record is stored even if its{" "}
          <code>{MESSAGE_ID_HEADER}</code> is known. Readers may get that message id twice.
        </Callout>
      )}
      {hasKeyIndex(topic) && repeatsKey && record.key !== null && (
        <Callout tone="warn">
          This topic has a key index, so the copy{" "}
          {record.value === null
            ? "deletes its entity, also if that has newer events."
            : "is stored as a second event of its key."}
        </Callout>
      )}
    </>
  );
}
