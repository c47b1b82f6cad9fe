import type { DeadLetter } from "@stratalog/client";
import { useLayoutEffect, useState } from "preact/hooks";
import { countText, plural } from "../../core/count-text.ts";
import type { PlacedRecord } from "../../core/record-row.ts";
import { type Mailbox, nextLetter, sendAllBack, sendOneBack } from "../../data/dead-letters.ts";
import { FormDialog } from "../../parts/dialog.tsx";
import { Meter } from "../../parts/layout.tsx";
import { Callout, showToast } from "../../parts/notes.tsx";
import { ClientText } from "../../parts/texts.tsx";

export function SendAllDialog({ mailbox }: { mailbox: Mailbox }) {
  const { waitingCount } = mailbox;
  const [doneCount, setDoneCount] = useState(0);
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  const submit = async (): Promise<void> => {
    let count = doneCount;
    for await (const chunkCount of sendAllBack(mailbox)) {
      count += chunkCount;
      setDoneCount(count);
      if (closing.signal.aborted) break;
    }
    showToast(`Sent ${plural(count, "letter")} back`);
  };
  return (
    <FormDialog
      title={`Send ${plural(waitingCount, "letter")} back`}
      verb="Send back"
      stopLabel="Stop"
      submit={submit}
    >
      <p>
        Every waiting letter, whatever the filter shows, returns unchanged to the partition that it
        came from. All groups that read it there get it again. You can stop and go on later.
      </p>
      <div class="stack tight">
        <Meter share={doneCount / waitingCount} />
        <small>
          {countText(doneCount)} of {countText(waitingCount)} sent
        </small>
      </div>
    </FormDialog>
  );
}

export function SendOneDialog({
  mailbox,
  record,
  letter,
}: {
  mailbox: Mailbox;
  record: PlacedRecord;
  letter: DeadLetter;
}) {
  const submit = async (): Promise<void> => {
    await sendOneBack(mailbox.topic, record);
    showToast("Sent 1 letter back");
  };
  return (
    <FormDialog title="Send this letter back" verb="Send back" submit={submit}>
      <p>
        It returns unchanged to partition {letter.partition} of <ClientText text={letter.topic} />.
        All groups that read the topic get it again.
      </p>
      {record.offset !== nextLetter(mailbox, record.partition) && (
        <Callout tone="warn">
          Older letters wait before this one, so it stays in the list, and “Send all back” would
          send it once more.
        </Callout>
      )}
    </FormDialog>
  );
}
