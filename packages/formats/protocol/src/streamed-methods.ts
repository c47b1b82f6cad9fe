import type { Contract, ServiceName } from "./definitions.ts";

/**
 * The unary methods that brokers also answer on a call stream, and that the SDK sends there. The
 * stream of a service has its own connection, so list all of the service's methods that the SDK
 * calls: a client then needs no second connection for the rest.
 */
const STREAMED_METHODS: { readonly [S in ServiceName]?: readonly (keyof Contract[S])[] } = {
  StreamService: ["read", "list"],
  TransactionService: [
    "findTransactionCoordinator",
    "initTransactions",
    "addToTransaction",
    "commitTransactionOffsets",
    "endTransaction",
    "closeTransactions",
    "listTransactions",
    "describeTransaction",
    "abortTransaction",
  ],
};

/** The largest request on a call stream, with its authorization. It needs no memory budget. */
export const STREAMED_REQUEST_BYTES_MAX = 16 * 1024;

/** Whether a unary method may also be called on a call stream. */
export function isStreamed(service: ServiceName, method: PropertyKey): boolean {
  const methods: readonly PropertyKey[] | undefined = STREAMED_METHODS[service];
  return methods?.includes(method) === true;
}
