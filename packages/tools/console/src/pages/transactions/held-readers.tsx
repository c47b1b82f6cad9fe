import { useRef } from "preact/hooks";
import { useLoaded } from "../../browser/loading.ts";
import { partitionLabel } from "../../core/cluster-overview.ts";
import { plural } from "../../core/count-text.ts";
import { durationText } from "../../core/time-text.ts";
import { type HeldPartition, heldPartitions } from "../../data/transactions.ts";
import { Callout } from "../../components/notes.tsx";
import { Moment } from "../../components/texts.tsx";
import { ageMsOf, TRANSACTION_POLL_MS, TransactionIdLink } from "./transaction-details.tsx";

const PARTITIONS_SHOWN = 3;
/** A busy topic nearly always has a younger transaction open, which needs no warning. */
const AGE_MS_MIN = 2_000;

const holdText = (held: HeldPartition): string => `${partitionLabel(held)} ${held.stableOffset}`;

/** Names the open transactions that readers wait for. `effect` says what the page lacks. */
export function HeldReaders({ topics, effect }: { topics: readonly string[]; effect: string }) {
  const seen = useRef<ReadonlySet<string>>(new Set());
  const load = async (): Promise<readonly HeldPartition[]> => {
    const all = await heldPartitions(topics);
    const before = seen.current;
    seen.current = new Set(all.map(holdText));
    // The browser's clock may be behind the broker's, so one that two polls have seen counts too.
    return all.filter((held) => {
      const { openedAtMs = Infinity } = held.transaction;
      return ageMsOf(openedAtMs) >= AGE_MS_MIN || before.has(holdText(held));
    });
  };
  const { data: held = [] } = useLoaded(load, [topics.join()], TRANSACTION_POLL_MS);
  if (held.length === 0) return null;
  return (
    <Callout tone="warn">
      {held.slice(0, PARTITIONS_SHOWN).map((each) => (
        <HeldLine key={partitionLabel(each)} held={each} />
      ))}
      {held.length > PARTITIONS_SHOWN && (
        <p>
          Readers of {plural(held.length - PARTITIONS_SHOWN, "more partition")} are waiting too.
        </p>
      )}
      <p>{effect}</p>
    </Callout>
  );
}

function HeldLine({ held }: { held: HeldPartition }) {
  const { transactionalId: id, producerId, openedAtMs } = held.transaction;
  return (
    <p>
      Readers of {partitionLabel(held)} wait at offset {held.stableOffset} for the transaction of{" "}
      {id === "" ? `producer ${producerId}` : <TransactionIdLink id={id} />}
      {openedAtMs !== undefined && (
        <>
          , open since <Moment timeMs={openedAtMs} /> ({durationText(ageMsOf(openedAtMs))})
        </>
      )}
      .
    </p>
  );
}
