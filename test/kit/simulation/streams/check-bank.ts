import { present } from "@stratalog/base";
import { must } from "@stratalog/simulator";
import { ACCOUNTS, OPENING_CENTS } from "./bank-history.ts";
import type { BankCall, BankEvent, Seen, StoredBooking, ViewChange } from "./bank-history.ts";

/** What `checkBank` counts. */
export const BANK_COUNTS = [
  "transferred",
  "declined",
  "duplicate",
  "failed",
  "unknown",
  "unknown and stored",
  "repeat after unknown",
  "decided again",
  "shared batch",
  "loaded",
  "cached state",
  "state from a snapshot",
  "view changed",
  "view awaited",
];

/** The SDK retries after a conflict, and each id has one account, so these are another call's. */
const FOREIGN_CODES = new Set(["WRONG_EXPECTED_REVISION", "MESSAGE_ID_CONFLICT"]);

/**
 * Throws `Violation` unless the log is a series of whole and covered transfers that explains all that
 * the clients have seen. Returns how often each thing happened.
 */
export function checkBank(
  history: readonly BankEvent[],
  batches: readonly (readonly StoredBooking[])[],
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  const count = (name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1);
  const books = new Books();
  for (const batch of batches) {
    books.enter(batch);
    if (batch.length > 2) count("shared batch");
  }
  for (const event of history) {
    count(event.type);
    if (event.type === "view changed") books.checkView(event);
  }
  const calls = history.filter((event) => "atMs" in event).toSorted((a, b) => a.atMs - b.atMs);
  const floors: { readonly atMs: number; readonly offset: number }[] = [];
  const idsInDoubt = new Set<string | undefined>();
  for (const call of calls) {
    const floor = floors.findLast(({ atMs }) => atMs < call.fromMs)?.offset ?? -1;
    const offset = Math.max(books.checkCall(call, floor), floors.at(-1)?.offset ?? -1);
    floors.push({ atMs: call.atMs, offset });
    if (idsInDoubt.delete(call.id)) count("repeat after unknown");
    if (call.type !== "unknown") continue;
    if (call.id !== undefined) idsInDoubt.add(call.id);
    if (books.has(call.name)) count("unknown and stored");
  }
  return counts;
}

/** Every balance that each account has had, according to the log. */
class Books {
  /** An account's balances by their number of bookings, each with the offset at which it began. */
  readonly #balances = new Map(
    ACCOUNTS.map((key) => [key, [{ cents: OPENING_CENTS, offset: -1 }]]),
  );
  /** The offset of each transfer's second booking. */
  readonly #byName = new Map<string, number>();
  readonly #byId = new Map<string | undefined, number>();

  has(name: string): boolean {
    return this.#byName.has(name);
  }

  enter(batch: readonly StoredBooking[]): void {
    for (const [at, booking] of batch.entries()) {
      this.#book(booking);
      if (at % 2 === 1) continue;
      const { name, id, cents, offset } = booking;
      const other = batch[at + 1];
      must(other?.name === name && other.cents === -cents, `a batch has half of ${name}`);
      must(!this.has(name), `${name} is stored twice`);
      must(!this.#byId.has(id), `the id ${id} counts twice`);
      this.#byName.set(name, offset + 1);
      if (id !== undefined) this.#byId.set(id, offset + 1);
    }
  }

  checkView({ end, sum, key, cents }: ViewChange): void {
    must(sum === ACCOUNTS.length * OPENING_CENTS, `a view has shown the sum ${sum} at ${end}`);
    const right = this.#of(key).findLast(({ offset }) => offset < end)?.cents;
    must(cents === right, `a view has shown ${key} with ${cents} at ${end}, not with ${right}`);
  }

  /** `floor` is the highest offset that was known before the call. Returns the highest after it. */
  checkCall(call: BankCall, floor: number): number {
    const { name, id, type } = call;
    if (type === "unknown") return floor;
    const stored = this.#byName.get(name);
    const claimed = call.type === "transferred" ? call.offset : undefined;
    must(stored === claimed, `${name} is ${type} at ${claimed}, and the log has it at ${stored}`);
    if ("code" in call) {
      must(!FOREIGN_CODES.has(call.code), `${name} has failed with ${call.code}`);
      return floor;
    }
    const original = this.#byId.get(id) ?? Infinity;
    if (call.type === "duplicate") {
      must(original <= call.offset, `${name} is a duplicate of nothing up to ${call.offset}`);
      return this.#momentOf(name, call.seen, Math.max(floor, original));
    }
    const moment = this.#momentOf(name, call.seen, Math.max(floor, stored ?? -1));
    must(type !== "declined" || original > moment, `${name} is declined, though ${id} was stored`);
    return moment;
  }

  #book({ name, key, cents: change, offset, seen = {} }: StoredBooking): void {
    const balances = this.#of(key);
    const cents = present(balances.at(-1), "a balance").cents + change;
    must(cents >= 0, `${name} has overdrawn ${key} to ${cents}`);
    this.#momentOf(name, seen, offset);
    balances.push({ cents, offset });
  }

  /** The first offset from `floor` on at which all of the balances were true. */
  #momentOf(name: string, seen: Seen, floor: number): number {
    let [from, end] = [floor, Infinity];
    for (const [key, { cents, count }] of Object.entries(seen)) {
      const [right, next] = this.#of(key).slice(count, count + 2);
      const text = `${name} has seen ${key} with ${cents} after ${count} bookings`;
      must(cents === right?.cents, `${text}, not with ${right?.cents}`);
      from = Math.max(from, right?.offset ?? -1);
      end = Math.min(end, next?.offset ?? Infinity);
    }
    must(from < end, `${name} has relied at ${from} on a balance that ended at ${end}`);
    return from;
  }

  #of(key: string) {
    return present(this.#balances.get(key), key);
  }
}
