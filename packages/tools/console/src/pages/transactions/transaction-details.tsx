import { CodedError } from "@stratalog/base";
import type { TransactionSummary } from "@stratalog/protocol";
import { browserClock } from "../../browser/browser-time.ts";
import { linkTo } from "../../browser/route.ts";
import { visible } from "../../core/byte-text.ts";
import { durationText } from "../../core/time-text.ts";
import { callApi } from "../../data/api.ts";
import { transactionPermissions } from "../../data/transactions.ts";
import { Button } from "../../components/controls.tsx";
import { FormDialog, openDialog, useSubject } from "../../components/dialog.tsx";
import { Badge, showToast, type Tone } from "../../components/notes.tsx";
import { ClientText } from "../../components/texts.tsx";

export const TRANSACTION_POLL_MS = 3_000;

const STATE_BADGES: Readonly<Record<string, readonly [label: string, Tone]>> = {
  open: ["Open", "warn"],
  committing: ["Committing", "good"],
  aborting: ["Aborting", "bad"],
  idle: ["Idle", "plain"],
};

export function TransactionStateBadge({ state }: { state: string }) {
  const [label, tone] = STATE_BADGES[state] ?? [state, "plain"];
  return <Badge tone={tone}>{label}</Badge>;
}

export function TransactionIdLink({ id }: { id: string }) {
  return (
    <a href={linkTo(["transactions", id])}>
      <ClientText text={id} lengthMax={80} />
    </a>
  );
}

/** By the broker's clock at the opening, and the browser's now. */
export function ageMsOf(openedAtMs: number): number {
  return Math.max(0, browserClock.wallMs() - openedAtMs);
}

export function ageText({ openedAtMs }: TransactionSummary): string | undefined {
  return openedAtMs === undefined ? undefined : durationText(ageMsOf(openedAtMs));
}

export function AbortButton(props: {
  transaction: TransactionSummary;
  variant: "quiet" | "danger";
}) {
  const { transactionalId: id, state } = props.transaction;
  return (
    <Button
      changesCluster
      variant={props.variant}
      label="Abort"
      needs={transactionPermissions("endTransaction", id)}
      isDisabled={state !== "open"}
      onClick={() => openDialog(<AbortDialog transaction={props.transaction} />)}
    />
  );
}

function AbortDialog({ transaction }: { transaction: TransactionSummary }) {
  const { transactionalId: id, openedAtMs } = transaction;
  const subject = useSubject(transaction, async () => {
    const now = (await callApi("describeTransaction", { transactionalId: id })).transaction;
    if (now?.state === "open" && now.openedAtMs === openedAtMs) return now;
    throw new CodedError("STATE_CHANGED", "this transaction has ended in the meantime");
  });
  const submit = async (): Promise<void> => {
    const { aborted } = await callApi("abortTransaction", { transactionalId: id, openedAtMs });
    showToast(
      aborted
        ? `Aborted the transaction of ${visible(id)}.`
        : `The transaction of ${visible(id)} had ended already. Nothing was aborted.`,
    );
  };
  return (
    <FormDialog
      title="Abort the transaction"
      subject={subject}
      verb="Abort"
      isDangerous
      submit={submit}
    >
      <p>
        This aborts the transaction that{" "}
        <b>
          <ClientText text={id} />
        </b>{" "}
        opened {ageText(transaction)} ago, as its timeout would. Its records and offsets are
        discarded, and readers that are waiting for it continue.
      </p>
      <p>Its producer gets an error, and may do the work again.</p>
    </FormDialog>
  );
}
