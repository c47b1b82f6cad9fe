import type { OtherLimit, Proof } from "./limit.ts";

const inCore = (claim: string): Proof => ({
  file: "packages/cores/transactions/src/core/handle-command.test.ts",
  claim,
});
const IN_PARTITION: Proof = {
  file: "packages/log/partition/src/io/parts/transactions.test.ts",
  claim: "opens no transaction beyond the limits",
};

/** The limits of transactions. Each names the test that proves it. */
export const TRANSACTION_ROWS: readonly OtherLimit[] = [
  {
    what: "partitions of a transaction; its groups count as their partitions of `__groups`",
    bound: "10,000",
    beyond: "TRANSACTION_LIMIT; the transaction stays open",
    proof: inCore("has up to 10,000 partitions"),
  },
  {
    what: "partitions of all transactions in one partition of `__transactions`",
    bound: "500,000",
    beyond: "TRANSACTION_LIMIT",
    proof: inCore("shares 500,000 partitions with all others"),
  },
  {
    what: "transactional ids of one partition of `__transactions`",
    bound: "20,000",
    beyond:
      "the id that has been idle longest is forgotten; if all were used within ten minutes, TRANSACTION_LIMIT",
    proof: inCore("are at most 20,000, of which the longest idle makes room after ten minutes"),
  },
  {
    what: "time for which an idle id is kept",
    bound: "7 days; an hour if it is unnamed",
    beyond: "TRANSACTION_NOT_FOUND, until its producer initialises again",
    proof: inCore("go when idle for an hour if unnamed, else for seven days"),
  },
  {
    what: "epochs of an id whose last outcome is kept",
    bound: "8",
    beyond:
      "an older producer's commit ends as OUTCOME_UNKNOWN; Kafka's clients get PRODUCER_FENCED",
    proof: inCore("is known as committed after fencing"),
  },
  {
    what: "open transactions of a partition",
    bound: "10,000",
    beyond: "TRANSACTION_LIMIT for the first batch of a further transaction",
    proof: IN_PARTITION,
  },
  {
    what: "open transactions with offsets in one partition of `__groups`",
    bound: "10,000",
    beyond: "TRANSACTION_LIMIT",
    proof: {
      file: "packages/cores/groups/src/core/pending-offsets.test.ts",
      claim: "a coordinator that is full of open transactions serves those, and refuses another",
    },
  },
  {
    what: "aborted transactions whose records a partition still has",
    bound: "1,000,000",
    beyond: "TRANSACTION_LIMIT, until retention, deletion or compaction removes some",
    proof: IN_PARTITION,
  },
];
