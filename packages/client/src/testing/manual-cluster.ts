import { CodedError, type Logger, SeededRandom, silentLogger } from "@stratalog/base";
import type { ManualTime } from "@stratalog/base/testing";
import { Cluster } from "../connection/cluster.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { Scope } from "../runtime/scope.ts";
import type { CallLimits, Connection, StreamListener } from "../ports/transport.ts";

/** A broker's answer to a unary call; a promise that never settles stands for a dead machine. */
export type BrokerAnswer = (address: string, method: string, request: object) => Promise<unknown>;

/** A client's cluster without sockets, in manual time. */
export function manualCluster(
  time: ManualTime,
  options: {
    readonly brokers: readonly string[];
    readonly answer: BrokerAnswer;
    readonly requestTimeoutMs?: number;
    readonly logger?: Logger;
    /** The error that ends each stream right after it begins. */
    readonly streamEnd?: CodedError;
    readonly onStream?: () => void;
    /** Gets the messages of streams, which then stay open. */
    readonly onWrite?: (request: object, listener: StreamListener<unknown>) => void;
  },
): Cluster {
  const { brokers, answer, requestTimeoutMs = 30_000, logger = silentLogger } = options;
  const connect = (address: string): unknown => ({
    call: (_service: string, method: string, request: object, { timeoutMs, signal }: CallLimits) =>
      new Promise((resolve, reject) => {
        const late = new CodedError("REQUEST_TIMED_OUT", `${address} did not answer`);
        const timer = time.after(timeoutMs, () => reject(late));
        if (signal) onAbort(signal, () => reject(new CodedError("ABORTED", "aborted")));
        void answer(address, method, request)
          .then(resolve, reject)
          .finally(() => timer.cancel());
      }),
    open: (_service: string, _method: string, listener: StreamListener<unknown>) => {
      const { streamEnd = new CodedError("REQUEST_TIMED_OUT", "no streams here") } = options;
      options.onStream?.();
      if (options.onWrite === undefined) time.after(1, () => listener.onEnd(streamEnd));
      const write = (request: object): boolean => {
        options.onWrite?.(request, listener);
        return true;
      };
      return { write, cancel: () => {} };
    },
  });
  const transport = { connect: (address: string) => connect(address) as Connection };
  const environment = { clock: time, timers: time, random: new SeededRandom(1), transport, logger };
  const settings = { brokers, requestTimeoutMs, clientId: "test" };
  return new Cluster(environment, settings, new Scope("client", time));
}
