import type { DeadLetter } from "@stratalog/client";
import { useLayoutEffect, useState } from "preact/hooks";
import { countText, plural } from "../../core/count-text.ts";
import type { PlacedRecord } from "../../core/record-row.ts";
import { loadMailbox, type Mailbox, wasSentBack } from "../../data/dead-letters.ts";
import { ALREADY_SENT, sendAllBack, sendOneBack } from "../../data/redrive.ts";
import { FormDialog, useSubject } from "../../components/dialog.tsx";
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

/** Aborts when the dialog closes. */
function useClosing(): AbortSignal {
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  return closing.signal;
}

export function SendAllDialog({ mailbox: opened }: { mailbox: Mailbox }) {
  const subject = useSubject(opened, () => loadMailbox(opened.topic));
  /** What the dialog showed when it was confirmed. Later letters are left for the next redrive. */
  const [confirmed, setConfirmed] = useState<Mailbox>();
  const mailbox = confirmed ?? subject.state;
  const { waitingCount, leaderlessCount } = mailbox;
  const [done, setDone] = useState({ sentCount: 0, skippedCount: 0 });
  const closing = useClosing();
  const submit = async (): Promise<void> => {
    let { sentCount, skippedCount } = done;
    setConfirmed(mailbox);
    for await (const chunk of sendAllBack(mailbox, closing)) {
      sentCount += chunk.sentCount;
      skippedCount += chunk.skippedCount;
      setDone({ sentCount, skippedCount });
    }
    const othersCount = waitingCount - sentCount - skippedCount;
    const others =
      othersCount <= 0 || closing.aborted
        ? ""
        : `; ${countText(othersCount)} were no longer waiting`;
    const skipped =
      skippedCount === 0 ? "" : `; skipped ${plural(skippedCount, "record")} without an origin`;
    showToast(`Sent ${plural(sentCount, "letter")} back${skipped}${others}`);
  };
  return (
    <FormDialog
      title={`Send ${plural(waitingCount, "letter")} back`}
      subject={subject}
      verb="Send back"
      isReady={waitingCount > 0}
      stopLabel="Stop"
      submit={submit}
    >
      <p>
        Every waiting dead letter is sent back unchanged to its original partition, even if the
        filter hides it. This is refused if another group or a queue reads the topic.{" "}
        {REPLACES_NEWER} You can stop and continue later.
      </p>
      {leaderlessCount > 0 && (
        <Callout tone="warn">
          This leaves out the letters of {plural(leaderlessCount, "partition")} without a leader.
        </Callout>
      )}
      <OldTimestampNote mailbox={mailbox} />
      <div class="stack tight">
        <Meter share={(done.sentCount + done.skippedCount) / Math.max(1, waitingCount)} />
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
  const subject = useSubject(mailbox, () => loadMailbox(mailbox.topic));
  const closing = useClosing();
  const submit = async (): Promise<void> => {
    await sendOneBack(subject.state, record, closing);
    showToast("Sent 1 letter back");
  };
  return (
    <FormDialog
      title="Send this letter back"
      subject={subject}
      obstacle={wasSentBack(subject.state, record) ? ALREADY_SENT : undefined}
      verb="Send back"
      submit={submit}
    >
      <p>
        It returns unchanged to partition {letter.partition} of <ClientText text={letter.topic} />.
        This is refused if another group or a queue reads the topic.{" "}
        {record.key !== null && REPLACES_NEWER}
      </p>
      <OldTimestampNote mailbox={mailbox} />
      <CopyWarnings topic={letter.topic} record={record} />
    </FormDialog>
  );
}
