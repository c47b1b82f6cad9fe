// The calls between coordinators and participants. Each carries the queries of one turn.
import { type ErrorCode, isErrorCode, type Shape, shape } from "@stratalog/base";
import { declareCall, jsonBody, type PeerCall } from "@stratalog/raft-host";
import { type Joiner, TRANSACTION_PHASES, type TransactionStatus } from "@stratalog/transactions";

/** A producer, and the Raft group of a participant. */
export interface Query {
  readonly participant: number;
  readonly producerId: number;
  /** Of `transaction.state`: the participant asks to be added to this instance's transaction. */
  readonly joiner?: Joiner | undefined;
  /** Of `transaction.announce`: the open transaction that lists the participant. */
  readonly opened?: TransactionStatus | undefined;
  /** Of `transaction.settle`: the transaction that was decided. */
  readonly decided?: TransactionStatus | undefined;
}

/** What became of one query. A failure is named, so that it is never taken for "unknown". */
export type Reply<Answer> =
  | { readonly type: "answered"; readonly answer?: Answer | undefined }
  | { readonly type: "failed"; readonly code: ErrorCode; readonly message: string };

/** A list of queries, and a reply to each in the same order. */
export type ListCall<Answer> = PeerCall<readonly Query[], readonly Reply<Answer>[]>;

const count = shape.integer(0);
/** A later release may fail with a code that this one does not know. */
const codeShape = shape.converted(
  shape.text,
  (code): ErrorCode => (isErrorCode(code) ? code : "INTERNAL"),
  "an error code",
);
const statusShape: Shape<TransactionStatus> = shape.object({
  transactionalId: shape.text,
  phase: shape.oneOf(TRANSACTION_PHASES),
  epoch: count,
  number: count,
  isListed: shape.flag,
  openedAtMs: count,
});
const queryShape: Shape<Query> = shape.object({
  participant: count,
  producerId: count,
  opened: shape.optional(statusShape),
  decided: shape.optional(statusShape),
  // The epoch is a client's word, and one bad number must not spoil the list.
  joiner: shape.optional(
    shape.object({ transactionalId: shape.text, epoch: shape.integer(-(2 ** 15)) }),
  ),
});

function declareList<Answer>(method: string, answer: Shape<Answer>): ListCall<Answer> {
  const reply: Shape<Reply<Answer>> = shape.tagged({
    answered: shape.object({ answer: shape.optional(answer) }),
    failed: shape.object({ code: codeShape, message: shape.text }),
  });
  return declareCall({
    method,
    callers: "members",
    request: jsonBody(shape.list(queryShape)),
    answer: jsonBody(shape.list(reply)),
  });
}

/** From a participant to the producer's coordinator. No answer: it has no such producer. */
export const STATE_CALL = declareList("transaction.state", statusShape);

/** From a coordinator to a participant's leader, once it is stored that the participant is listed. */
export const ANNOUNCE_CALL = declareList("transaction.announce", shape.object({}));

/** From a coordinator to a participant's leader, once a decision is stored. */
export const SETTLE_CALL = declareList("transaction.settle", shape.object({}));
