import { CodedError, present, silentLogger } from "@stratalog/base";
import { connect, type Stratalog, type Transaction } from "@stratalog/client";
import {
  type ClientLibrary,
  type Instance,
  PARTITIONS,
  REQUEST_TIMEOUT_MS,
  TOPIC,
  TRANSACTION_TIMEOUT_MS,
} from "./client-library.ts";

const ABORT = new Error("as planned");

/** A call of `transaction` whose callback waits for the writer's decision. */
interface Open {
  readonly tx: Transaction;
  readonly decide: (error?: Error) => void;
  readonly ended: Promise<void>;
}

function clientOf(brokers: readonly string[]): Stratalog {
  const options = { logger: silentLogger, requestTimeoutMs: REQUEST_TIMEOUT_MS };
  return connect({ brokers: [...brokers], ...options });
}

async function start(brokers: readonly string[], transactionalId: string): Promise<Instance> {
  const client = clientOf(brokers);
  const close = (): void => void client.close({ timeoutMs: 0 }).catch(() => "calls were open");
  const producer = client.producer({
    transactionalId,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    deliveryTimeoutMs: REQUEST_TIMEOUT_MS,
  });
  const assign = [{ topic: TOPIC, partition: 0, offset: 0 }];
  const consumer = client.consumer({ group: transactionalId, assign, commit: "manual" });
  try {
    await producer.transaction(() => undefined);
  } catch (error) {
    close();
    throw error;
  }
  let open: Open | undefined;
  const current = (): Open => present(open, "a transaction");
  const end = async (reason?: Error): Promise<"committed" | "aborted"> => {
    current().decide(reason);
    try {
      await current().ended;
      return "committed";
    } catch (error) {
      if (CodedError.is(error) && error.code === "OUTCOME_UNKNOWN") throw error;
      return "aborted";
    }
  };
  return {
    begin: () =>
      new Promise((begun, failed) => {
        const ended: Promise<void> = producer.transaction(async (tx) => {
          const error = await new Promise<Error | undefined>((decide) => {
            // `ended` is not assigned yet if the callback runs at once.
            queueMicrotask(() => {
              open = { tx, decide, ended };
              begun();
            });
          });
          if (error !== undefined) throw error;
        });
        ended.catch(failed);
      }),
    send: async (partition, value) =>
      Number((await current().tx.send({ topic: TOPIC, partition, value })).offset),
    commitOffset: (offset) =>
      current().tx.commitOffsets(consumer, [{ topic: TOPIC, partition: 0, offset }]),
    commit: () => end(),
    abort: async () => {
      await end(ABORT);
    },
    close,
  };
}

export function sdkLibrary(brokers: readonly string[]): ClientLibrary {
  const client = connect({ brokers: [...brokers], logger: silentLogger });
  return {
    name: "sdk",
    requestKinds: ["end", "produce", "add", "offsets"],
    outlivesFailedSend: true,
    outlivesUnknown: true,
    exemptKinds: [],
    start: (transactionalId) => start(brokers, transactionalId),
    async read(listener) {
      const assign = Array.from({ length: PARTITIONS }, (_, partition) => {
        return { topic: TOPIC, partition, offset: 0 };
      });
      const follow = async (): Promise<void> => {
        for await (const record of client.consumer({ assign })) {
          listener.onRecord(record.partition, record.position, record.text() ?? "");
        }
      };
      follow().catch((error: Error) => listener.onFailure(error));
    },
  };
}
