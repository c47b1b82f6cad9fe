// Names that the SDK's README and doc comments may use without declaring them.
import type { EventStream, Queue } from "@stratalog/client";
import type { Order } from "../every-page.ts";

interface AccountEvent {
  readonly type: "Deposited" | "Withdrawn";
  readonly cents: number;
}

export declare const accounts: EventStream<AccountEvent, AccountEvent, { cents: number }>;
export declare const queue: Queue;
export declare const pool: import("pg").Pool;
export declare const orders: readonly Order[];
export declare const paymentId: string;
export declare const transferId: string;

export declare function upsertOrders(orders: readonly Order[]): Promise<void>;
