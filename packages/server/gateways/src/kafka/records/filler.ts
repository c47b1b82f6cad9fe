import { TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import { BatchBuilder, patchBaseOffset, patchLeaderEpoch } from "@stratalog/record-batch";

/** The record of Kafka's commit marker: version 0 and type 1; version 0 and coordinator epoch 0. */
const COMMIT = { key: Uint8Array.of(0, 0, 0, 1), value: new Uint8Array(6), timestampMs: -1 };

/**
 * A batch that takes a client past a hole, such as aborted records leave. Kafka's clients advance
 * only by what they get, so an answer that has nothing but a hole gets a commit marker at the
 * hole's last offset. It is never stored.
 */
export function fillerAt(offset: number, leaderEpoch: number): Uint8Array {
  const producer = { producerId: TRANSACTIONAL_PRODUCER_ID_MIN, producerEpoch: 0 };
  const builder = new BatchBuilder({
    ...producer,
    isTransactional: true,
    isControl: true,
    initialBytes: 80,
  });
  builder.append(COMMIT);
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  patchLeaderEpoch(batch, 0, leaderEpoch);
  return batch;
}
