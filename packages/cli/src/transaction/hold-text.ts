import { machineClock } from "@stratalog/base";
import type { HoldingTransaction } from "@stratalog/client";
import { formatSpan } from "../output/figures.ts";
import type { Output } from "../output/output.ts";

/** A partition, and the transaction that its readers wait for. */
interface Hold {
  readonly topic: string;
  readonly partition: number;
  readonly heldBy?: HoldingTransaction | undefined;
}

/** How long a transaction has been open, by this machine's clock. */
export function openSpanText(openedAtMs: number): string {
  return formatSpan(Math.max(0, machineClock.wallMs() - openedAtMs));
}

/** One line for each partition whose readers wait for a transaction. */
export function holdLines(partitions: readonly Hold[]): readonly string[] {
  return partitions.flatMap((each) =>
    each.heldBy === undefined ? [] : holdText(each, each.heldBy),
  );
}

/** Prints those lines below a table. */
export function printHolds(output: Output, partitions: readonly Hold[]): void {
  const lines = holdLines(partitions);
  if (lines.length > 0) output.line(`\n${lines.join("\n")}`);
}

function holdText({ topic, partition }: Hold, heldBy: HoldingTransaction): string {
  const { transactionalId, producerId, openedAtMs, offset } = heldBy;
  const which =
    transactionalId === undefined
      ? `a transaction of producer ${producerId}`
      : `transaction ${transactionalId}`;
  const age = openedAtMs === undefined ? "" : `, open for ${openSpanText(openedAtMs)}`;
  return `readers of ${topic}/${partition} wait at offset ${offset} for ${which}${age}`;
}
