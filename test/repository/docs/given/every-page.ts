// Names that the examples of every page may use without declaring them.
import type { Consumer, Producer, RecordContent, Stratalog } from "@stratalog/client";

export interface Order {
  readonly id: string;
}
export interface OrderState {
  readonly count: number;
}

export declare const connect: typeof import("@stratalog/client").connect;
export declare const json: typeof import("@stratalog/client").json;
export declare const nonNull: typeof import("@stratalog/client").nonNull;
export declare const startTestCluster: typeof import("@stratalog/testing").startTestCluster;
export declare const log: Stratalog;
export declare const producer: Producer;
export declare const consumer: Consumer;

export declare const topic: string;
export declare const partition: number;
export declare const key: string;
export declare const value: object;
export declare const traceparent: string;
export declare const records: readonly RecordContent[];
export declare const expectedOffset: bigint;
export declare const timestamp: Date;
export declare const yesterday: Date;
export declare const order: Order;
export declare const user: { readonly id: string };
export declare const mail: object;
export declare let count: number;
export declare let state: OrderState | undefined;

export declare function apply(state: OrderState | undefined, record: object): OrderState;
export declare function bill(
  order: Order,
  options?: { readonly signal: AbortSignal },
): Promise<void>;
export declare function invoiceOf(order: Order): Promise<object>;
export declare function send(
  mail: unknown,
  options: { readonly signal: AbortSignal },
): Promise<void>;
export declare function handle(value: unknown, offset: bigint): Promise<void>;
