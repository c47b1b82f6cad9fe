import { CodedError, SeededRandom } from "@stratalog/base";
import { type EventStream, json, type MaterializedView } from "@stratalog/client";
import { Dice, must } from "@stratalog/simulator";
import { expectedCode } from "../runner/client-process.ts";
import { ACCOUNTS, BANK, OPENING_CENTS, SNAPSHOTS } from "./bank-history.ts";
import type { Balance, BankEvent, Booking, Outcome, Seen, Transfer } from "./bank-history.ts";
import type { Actor } from "./stream-history.ts";

/** `foldedBy` names the stream that began the fold. Another one can have it only from a snapshot. */
type Account = Balance & { readonly foldedBy: string };
type Accounts = EventStream<Booking, Booking, Account>;
type Order = ReturnType<typeof drawOrder> & Transfer;

/** All clients draw the same order within this time, so that they race with one id. */
const COMMON_ORDER_MS = 300;
const SNAPSHOT_EVERY = 3;
const REPEATS_MAX = 3;
const NO_FUNDS = new Error("the account has too little money");

function drawOrder(dice: Dice, keys: readonly string[]) {
  return { from: dice.pick(keys), to: dice.pick(keys), cents: 1 + dice.below(OPENING_CENTS) };
}

/** The tellers of one process. They share a stream, and so its cache and its batches, and a view. */
export class BankClient {
  readonly #actor: Actor<BankEvent>;
  readonly #timeoutMs: number;
  readonly #accounts: Accounts;
  #view: MaterializedView<number, Uint8Array, Booking> | undefined;

  constructor(actor: Actor<BankEvent>, timeoutMs: number) {
    this.#actor = actor;
    this.#timeoutMs = timeoutMs;
    this.#accounts = this.#open(actor.newName());
  }

  async run(tellerCount: number): Promise<void> {
    // A teller mostly serves two accounts, because only appends without conflicts share batches. The
    // accounts of different processes overlap by chance.
    const first = this.#actor.dice.below(ACCOUNTS.length - 2 * tellerCount + 1);
    const tellers = Array.from({ length: tellerCount }, (_, at) =>
      this.#serve(ACCOUNTS.slice(first + 2 * at, first + 2 * at + 2)),
    );
    await Promise.all([this.#watch(), ...tellers]);
    await this.#view?.close();
    // This rejects if the view has not survived the faults.
    await this.#view?.closed;
  }

  #open(foldedBy: string): Accounts {
    return this.#actor.log.stream({
      topic: BANK,
      initial: (): Account => ({ cents: OPENING_CENTS, count: 0, foldedBy }),
      // A fold that works in place shows when two calls share one state.
      fold: (account: Account, { cents }: Booking) =>
        Object.assign(account, { cents: account.cents + cents, count: account.count + 1 }),
      snapshots: { topic: SNAPSHOTS },
      snapshotEvery: SNAPSHOT_EVERY,
      producer: { deliveryTimeoutMs: this.#timeoutMs },
    });
  }

  async #watch(): Promise<void> {
    const { log, pause, record } = this.#actor;
    do {
      const opening = log.materialize({
        topic: BANK,
        value: json<Booking>(),
        fold: (cents: number | undefined, { value }) =>
          (cents ?? OPENING_CENTS) + (value as Booking).cents,
        follow: true,
      });
      this.#view = await opening.catch((error: unknown) => void expectedCode(error));
    } while (this.#view === undefined && (await pause()));
    const view = this.#view;
    view?.on("change", ({ key, state: cents }) => {
      const sum = ACCOUNTS.reduce((total, one) => total + (view.get(one) ?? OPENING_CENTS), 0);
      record({ type: "view changed", end: Number(view.offsets[0]), sum, key, cents });
    });
  }

  async #serve(own: readonly string[]): Promise<void> {
    const { dice, pause, newName, nowMs } = this.#actor;
    while (await pause()) {
      const kind = dice.below(10);
      const keys = dice.oneIn(6) ? ACCOUNTS : own;
      if (kind === 0) {
        const name = newName();
        await this.#noted({ name }, () => this.#load(name, dice.pick(keys)));
      } else if (kind === 1) {
        const number = Math.floor(nowMs() / COMMON_ORDER_MS);
        const common = drawOrder(new Dice(new SeededRandom(number)), ACCOUNTS);
        await this.#order({ ...common, id: `id-${number}` });
      } else await this.#order({ ...drawOrder(dice, keys), id: kind < 7 ? newName() : undefined });
    }
  }

  /** An order with an id is given again after an unknown outcome, and sometimes after any other. */
  async #order(unnamed: Omit<Order, "name">): Promise<void> {
    const { dice, newName } = this.#actor;
    for (let repeats = 0; repeats <= REPEATS_MAX; repeats++) {
      const order = { ...unnamed, name: newName() };
      const outcome = await this.#noted(order, () => this.#transfer(order));
      if ("offset" in outcome && dice.oneIn(4)) await this.#awaitView(outcome.offset);
      if (order.id === undefined || (outcome.type !== "unknown" && !dice.oneIn(5))) return;
    }
  }

  async #transfer(order: Order): Promise<Outcome> {
    const decisions = new Decisions(this.#actor, order);
    try {
      const isSingle = order.from === order.to;
      return await (isSingle ? this.#update(order, decisions) : this.#transact(order, decisions));
    } catch (error) {
      if (error !== NO_FUNDS) throw error;
      return { type: "declined", seen: decisions.seen };
    }
  }

  /** A transfer to the same account needs only an `update`. */
  async #update({ name, id, from, cents }: Order, decisions: Decisions): Promise<Outcome> {
    const { state, events, duplicate, offset } = await this.#accounts.update(from, {
      id,
      decide: (account) => decisions.withdraw(account).flatMap((one) => [one, { name, id, cents }]),
    });
    if (events.length === 0 && !duplicate) throw NO_FUNDS;
    const type = duplicate ? "duplicate" : "transferred";
    return { type, offset: Number(offset), seen: { [from]: take(state) } };
  }

  async #transact({ name, id, from, to, cents }: Order, decisions: Decisions): Promise<Outcome> {
    const { log, dice } = this.#actor;
    const accounts = this.#accounts;
    const others = ACCOUNTS.filter((key) => key !== from && key !== to);
    const witness = dice.oneIn(4) ? dice.pick(others) : undefined;
    const isBlind = dice.oneIn(4);
    const { result, written, duplicate } = await log.updateStreams(async (tx) => {
      const read: Seen = {};
      if (witness !== undefined) {
        const { state, revision } = await accounts.load(witness);
        tx.expect(accounts, witness, revision);
        read[witness] = take(state);
      }
      const withdraw = (account: Account) => decisions.withdraw(account, read);
      const deposit = (account: Account) => [{ name, id, cents, seen: { [to]: take(account) } }];
      const { state, events } = await tx.update(accounts, from, { id, decide: withdraw });
      if (events.length === 0) return undefined;
      if (isBlind) tx.append(accounts, to, [{ name, id, cents }]);
      else await tx.update(accounts, to, { decide: deposit });
      return { [from]: take(state) };
    });
    if (written.length === 0) throw NO_FUNDS;
    const offset = Math.max(...written.map((entity) => Number(entity.offset)));
    return { type: duplicate ? "duplicate" : "transferred", offset, seen: result ?? {} };
  }

  /** A new stream has an empty cache, so it starts from a snapshot. */
  async #load(name: string, key: string): Promise<Outcome> {
    const { dice, record } = this.#actor;
    const fresh = dice.oneIn(3) ? undefined : this.#open(name);
    try {
      const { state, count } = await (fresh ?? this.#accounts).load(key);
      must(count === state.count, `${name} has counted ${count} of ${state.count} events`);
      if (fresh && state.foldedBy !== name) record({ type: "state from a snapshot" });
      return { type: "loaded", seen: { [key]: take(state) } };
    } finally {
      await fresh?.close({ timeoutMs: 0 }).catch(expectedCode);
    }
  }

  async #awaitView(offset: number): Promise<void> {
    const view = this.#view;
    if (view === undefined) return;
    await view.waitFor({ topic: BANK, partition: 0, offset });
    must(Number(view.offsets[0]) > offset, `a view has not waited for the offset ${offset}`);
    this.#actor.record({ type: "view awaited" });
  }

  async #noted({ name, id }: Transfer, call: () => Promise<Outcome>): Promise<Outcome> {
    const { nowMs, record } = this.#actor;
    const fromMs = nowMs();
    const outcome = await call().catch((error: unknown): Outcome => {
      const isUnknown = CodedError.is(error) && error.outcomeUnknown;
      return { type: isUnknown ? "unknown" : "failed", code: expectedCode(error) };
    });
    record({ ...outcome, name, id, fromMs, atMs: nowMs() });
    return outcome;
  }
}

/** The decisions about one withdrawal, of which the last counts. */
class Decisions {
  seen: Seen = {};
  readonly #actor: Actor<BankEvent>;
  readonly #order: Order;
  readonly #startMs: number;

  constructor(actor: Actor<BankEvent>, order: Order) {
    this.#actor = actor;
    this.#order = order;
    this.#startMs = actor.nowMs();
  }

  /** Declines in either of the two ways: it throws, or returns no events. */
  withdraw(account: Account, read?: Seen): readonly Booking[] {
    const { dice, nowMs, record } = this.#actor;
    const { name, id, from, cents } = this.#order;
    if (from in this.seen) record({ type: "decided again" });
    // Simulated time stands still unless the call has waited for a broker.
    if (nowMs() === this.#startMs) record({ type: "cached state" });
    const balance = take(account);
    this.seen = { ...read, [from]: balance };
    if (balance.cents >= cents) return [{ name, id, cents: -cents, seen: this.seen }];
    if (dice.oneIn(2)) throw NO_FUNDS;
    return [];
  }
}

/** Copies a balance and spoils the state, which belongs to the caller and must not be used again. */
function take(account: Account): Balance {
  const { cents, count } = account;
  account.cents += 1_000_000;
  return { cents, count };
}
