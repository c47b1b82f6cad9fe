import { CodedError } from "@stratalog/base";
import type { QueueDescription } from "@stratalog/protocol";
import { useState } from "preact/hooks";
import { linkWith, navigate } from "../../browser/route.ts";
import { parsePlace, placeText, type PlaceInTopic } from "../../core/record-row.ts";
import { findJobByKey } from "../../data/queues.ts";
import { Segments, TextField } from "../../components/controls.tsx";
import { FormDialog } from "../../components/dialog.tsx";

/** Opens a job by its address, or by its key where keys are unique. */
export function FindJobDialog({ queue }: { queue: QueueDescription }) {
  const [by, setBy] = useState(queue.uniqueByKey ? "Key" : "Address");
  const [text, setText] = useState("");
  const submit = async (): Promise<void> => {
    const place = by === "Key" ? await findJobByKey(queue, text) : readAddress(queue, text);
    if (!place) throw new CodedError("INVALID_REQUEST", "no unfinished or dead job has this key");
    navigate(linkWith({ job: placeText(place) }));
  };
  return (
    <FormDialog title="Find a job" verb="Find" submit={submit}>
      {queue.uniqueByKey && (
        <div class="bar">
          <Segments label="Find by" choices={["Key", "Address"]} value={by} onChange={setBy} />
        </div>
      )}
      <TextField
        label={by}
        value={text}
        onChange={setText}
        hint={
          by === "Key"
            ? "The whole key. Finds its newest job that is unfinished or dead."
            : "The partition and the offset, such as 0/17."
        }
      />
    </FormDialog>
  );
}

function readAddress({ partitionCount }: QueueDescription, text: string): PlaceInTopic {
  const place = parsePlace(text.trim().replace("/", "-"));
  if (place === undefined || !Number.isSafeInteger(place.offset)) {
    const message = "an address looks like 0/17; only a queue with unique keys finds jobs by key";
    throw new CodedError("INVALID_REQUEST", message);
  }
  if (place.partition < partitionCount) return place;
  throw new CodedError("INVALID_REQUEST", `the queue has no partition ${place.partition}`);
}
