import { json, type Stratalog } from "@stratalog/client";

/** The topic of the accounts, which has one partition, and that of their snapshots. */
export const [BANK, SNAPSHOTS] = ["bank", "bank-snapshots"];
/** The keys of the accounts. */
export const ACCOUNTS = Array.from({ length: 36 }, (_, at) => `account-${at}`);
/** What an account has before its first booking. */
export const OPENING_CENTS = 100;
/** The settings of both topics. */
export const BANK_TOPICS: Record<string, Record<string, string>> = {
  [BANK]: { "index.keys": "true", "message.id.window.ms": "86400000" },
  [SNAPSHOTS]: { "index.keys": "true", "cleanup.policy": "compact" },
};

/** An account after `count` bookings. */
export interface Balance {
  cents: number;
  count: number;
}

/** The balances of some accounts, which must all have been true at one moment. */
export type Seen = Record<string, Balance>;

/** One call that transfers money. Repeats of a transfer have the same id, and names of their own. */
export interface Transfer {
  readonly name: string;
  readonly id?: string | undefined;
}

/** One half of a transfer. */
export interface Booking extends Transfer {
  readonly cents: number;
  /** The balances that it was decided on. */
  readonly seen?: Seen;
}

/** A booking at its place in the log. */
export interface StoredBooking extends Booking {
  readonly key: string;
  readonly offset: number;
}

/** How a call has ended. `decide` declines a transfer, and "failed" has certainly stored nothing. */
export type Outcome =
  | { readonly type: "transferred" | "duplicate"; readonly offset: number; readonly seen: Seen }
  | { readonly type: "declined" | "loaded"; readonly seen: Seen }
  | { readonly type: "failed" | "unknown"; readonly code: string };

/** A call from its beginning to its outcome. */
export type BankCall = Transfer & Outcome & { readonly fromMs: number; readonly atMs: number };

/** What a live view has shown when it had come to the offset `end`. */
export interface ViewChange {
  readonly type: "view changed";
  readonly end: number;
  readonly sum: number;
  readonly key: string;
  readonly cents: number | undefined;
}

/** What the clients of the bank note. The last kinds are only counted. */
export type BankEvent =
  | BankCall
  | ViewChange
  | { readonly type: "view awaited" | "decided again" | "cached state" | "state from a snapshot" };

/** The batches of the bank's log, read without the help of its index. */
export async function storedBatches(log: Stratalog): Promise<readonly StoredBooking[][]> {
  const batches: StoredBooking[][] = [];
  for await (const batch of log.replay({ topic: BANK, value: json<Booking>() }).batches()) {
    batches.push(
      Array.from(batch, ({ key, value, position }) => {
        return { ...(value as Booking), key: String(key), offset: position };
      }),
    );
  }
  return batches;
}
