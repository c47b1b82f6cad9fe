import { type Logger, silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { ConnectOptions, Producer, ProducerRecord, Stratalog } from "@stratalog/client";
import { clientOn } from "@stratalog/client/testing";
import { expect, vi } from "vitest";
import type { TestCluster } from "../test-cluster.ts";
import { VirtualTime } from "../virtual-time.ts";

/** A little more than a client's default `requestTimeoutMs`, and less than its session timeout. */
const OVERDUE_MS = 31_000;

/** Decides about a call of a client: `pass` sends it to its broker. */
type Interceptor = (method: string, pass: () => Promise<unknown>) => Promise<unknown>;

/** A client whose log lines and calls a test sees, and whose calls it may fail or hold back. */
export function watchedClient(cluster: TestCluster, options: Omit<ConnectOptions, "brokers"> = {}) {
  return watch(cluster, (logger) => cluster.connect({ ...options, logger }));
}

/**
 * A watched client with a clock of its own. `passRequestTimeout` moves that clock, so the calls
 * that must succeed do not have to fit into a short timeout.
 */
export async function timedClient(cluster: TestCluster) {
  const time = new VirtualTime();
  const watched = await watch(cluster, (logger) => clientOn(time, cluster.addresses, logger));
  return Object.assign(watched, { passRequestTimeout: () => time.advance(OVERDUE_MS) });
}

async function watch(cluster: TestCluster, connect: (logger: Logger) => Stratalog) {
  const logged: string[] = [];
  const warn = (_fields: unknown, text?: string): void => void logged.push(text ?? "");
  const log = connect({ ...silentLogger, warn });
  let heldWrites: (() => void)[] | undefined;
  const watched = {
    log,
    logged,
    calls: [] as string[],
    intercept: undefined as Interceptor | undefined,
    /**
     * Lets the session of the group's only member time out. Its messages are held back meanwhile,
     * because a heartbeat between two steps of `advance` would renew the session.
     */
    async expireSession(group: string): Promise<void> {
      heldWrites = [];
      await cluster.advance(120_000);
      await until(async () => expect((await log.admin().describeGroup(group)).members).toEqual([]));
      for (const write of heldWrites) write();
      heldWrites = undefined;
    },
    [Symbol.asyncDispose]: () => log.close({ timeoutMs: 2_000 }),
  };
  for (const brokerId of cluster.brokerIds) {
    const connection = await log.connection({ brokerId });
    const call = connection.call.bind(connection);
    connection.call = (async (...args: Parameters<typeof call>) => {
      const method = String(args[1]);
      watched.calls.push(method);
      const pass = (): Promise<unknown> => call(...args);
      return await (watched.intercept?.(method, pass) ?? pass());
    }) as typeof call;
    const open = connection.open.bind(connection);
    connection.open = (service, method, listener) => {
      const stream = open(service, method, listener);
      if (service !== "GroupService") return stream;
      const write = stream.write.bind(stream);
      stream.write = (message) => {
        if (heldWrites === undefined) return write(message);
        heldWrites.push(() => write(message));
        return true;
      };
      return stream;
    };
  }
  return watched;
}

/** The values of a topic as text, by partition and offset. */
export async function valuesOf(
  log: Stratalog,
  topic: string,
  options: { readonly uncommitted?: boolean; readonly to?: "stable" } = {},
): Promise<(string | null)[]> {
  const records = await Array.fromAsync(log.replay({ topic, ...options }));
  return records.toSorted((a, b) => a.partition - b.partition).map((record) => record.text());
}

/** Stores a record in a transaction that stays open until `commit` or `abort`. */
export async function leaveOpen(producer: Producer, record: ProducerRecord) {
  const [stored, decided] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const ended = producer.transaction(async (tx) => {
    await tx.send(record);
    stored.resolve();
    await decided.promise;
  });
  await Promise.race([stored.promise, ended]);
  return {
    commit: (): Promise<void> => {
      decided.resolve();
      return ended;
    },
    abort: async (): Promise<void> => {
      decided.reject(new Error("aborted on purpose"));
      await Promise.allSettled([ended]);
    },
  };
}

export function until(check: () => unknown): Promise<unknown> {
  return vi.waitFor(check, { timeout: DEADLINES.waitMs, interval: 20 });
}
