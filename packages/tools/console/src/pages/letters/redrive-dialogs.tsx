import type { DeadLetter } from "@stratalog/client";
import { useLayoutEffect, useState } from "preact/hooks";
import { countText, plural } from "../../core/count-text.ts";
import type { PlacedRecord } from "../../core/record-row.ts";
import { type Mailbox, nextLetter, sendAllBack, sendOneBack } from "../../data/dead-letters.ts";
import { FormDialog } from "../../components/dialog.tsx";
import { Meter } from "../../components/layout.tsx";
import { Callout, showToast } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";
import { CopyWarnings } from "../records/copy-warnings.tsx";

const REPLACES_NEWER = "In a compacted topic, it replaces a newer record of its key.";

function OldTimestampNote({ mailbox }: { mailbox: Mailbox }) {
  return (
    <Callout tone="plain">
      A letter keeps its old timestamp, so a rebuild in time order gets it earlier than a live
      reader. To give it the present time, use{" "}
      <code>strata dlq redrive {mailbox.topic} --new-timestamp</code>.
    </Callout>
  );
}

export function SendAllDialog({ mailbox }: { mailbox: Mailbox }) {
  const { waitingCount } = mailbox;
  const [done, setDone] = useState({ sentCount: 0, skippedCount: 0 });
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  const submit = async (): Promise<void> => {
    let { sentCount, skippedCount } = done;
    for await (const chunk of sendAllBack(mailbox, closing.signal)) {
      sentCount += chunk.sentCount;
      skippedCount += chunk.skippedCount;
      setDone({ sentCount, skippedCount });
    }
    const skipped =
      skippedCount === 0 ? "" : `; skipped ${plural(skippedCount, "record")} without an origin`;
    showToast(`Sent ${plural(sentCount, "letter")} back${skipped}`);
  };
  return (
    <FormDialog
      title={`Send ${plural(waitingCount, "letter")} back`}
      verb="Send back"
      stopLabel="Stop"
      submit={submit}
    >
      <p>
        Every waiting dead letter is sent back unchanged to its original partition, even if the
        filter hides it. This is refused if another group or a queue reads the topic.{" "}
        {REPLACES_NEWER} You can stop and continue later.
      </p>
      <OldTimestampNote mailbox={mailbox} />
      <div class="stack tight">
        <Meter share={(done.sentCount + done.skippedCount) / waitingCount} />
        <small>
          {countText(done.sentCount)} of {countText(waitingCount)} sent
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
        This is refused if another group or a queue reads the topic.{" "}
        {record.key !== null && REPLACES_NEWER}
      </p>
      <OldTimestampNote mailbox={mailbox} />
      <CopyWarnings topic={letter.topic} record={record} />
      {record.offset !== nextLetter(mailbox, record.partition) && (
        <Callout tone="warn">
          Older dead letters are still waiting, so this one stays in the list, and “Send all back”
          would send it again.
        </Callout>
      )}
    </FormDialog>
  );
}
