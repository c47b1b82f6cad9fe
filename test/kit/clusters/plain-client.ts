import { once } from "node:events";
import { DEADLINES } from "@stratalog/base/testing";
import {
  BROKER_HEADER,
  callUnary,
  createServiceClient,
  type ServiceName,
  type UnaryInvoke,
} from "@stratalog/protocol";

export interface PlainAnswer {
  readonly response: object;
  /** The broker that the trailer names. Undefined when the call was not sent on. */
  readonly servedBy: number | undefined;
}

/** Makes a call such as "FetchService/fetch" as generated stubs would: once, and without routing. */
export async function plainCall(
  address: string,
  path: string,
  request: object,
  headers: Readonly<Record<string, string>> = {},
): Promise<PlainAnswer> {
  const [service, method = ""] = path.split("/");
  const client = createServiceClient(service as ServiceName, { address });
  const stub: UnaryInvoke<object, object> = Reflect.get(client, method);
  let ended: Promise<{ metadata: { get(name: string): unknown[] } }[]> | undefined;
  const invoke: UnaryInvoke<object, object> = (sent, metadata, options, callback) => {
    for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
    const call = stub.call(client, sent, metadata, options, callback);
    ended = once(call, "status");
    return call;
  };
  try {
    const response = await callUnary(invoke, request, {
      deadlineMs: Date.now() + DEADLINES.waitMs,
    });
    const [broker] = (await ended)?.[0]?.metadata.get(BROKER_HEADER) ?? [];
    return { response, servedBy: broker === undefined ? undefined : Number(broker) };
  } finally {
    client.close();
  }
}
