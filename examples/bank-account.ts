import { json, type Stratalog } from "@stratalog/client";

type AccountEvent = { readonly type: "Deposited" | "Withdrawn"; readonly cents: number };

/** A withdrawal that the balance does not cover. */
export class InsufficientFunds extends Error {}

const balanceAfter = (balance: number, { type, cents }: AccountEvent): number =>
  type === "Deposited" ? balance + cents : balance - cents;

/**
 * Accounts that are never overdrawn, however many processes withdraw at once, and without a lock:
 * a withdrawal is stored only at the revision whose balance it has seen. When another came first,
 * `update` decides again. A payment that is repeated with its `id` within a week counts once.
 */
export async function openBank(log: Stratalog) {
  const config = { "index.keys": "true", "message.id.window.ms": String(7 * 86_400_000) };
  await log.admin().createTopic({ name: "accounts", config, ifNotExists: true });
  const accounts = log.stream({ topic: "accounts", value: json<AccountEvent>() });
  return {
    /** A deposit is right at any balance, so it needs no condition. */
    async deposit(account: string, cents: number, id: string): Promise<void> {
      await accounts.append(account, [{ type: "Deposited", cents: amount(cents) }], { id });
    },

    /** Resolves to the new balance, or rejects with InsufficientFunds. */
    async withdraw(account: string, cents: number, id: string): Promise<number> {
      const { state } = await accounts.update(account, {
        id,
        initial: 0,
        fold: balanceAfter,
        decide: (balance) => {
          if (balance < cents) throw new InsufficientFunds(`${account} has ${balance} cents`);
          return [{ type: "Withdrawn", cents: amount(cents) }];
        },
      });
      return state;
    },

    async balance(account: string): Promise<number> {
      return (await accounts.read(account)).events.reduce(balanceAfter, 0);
    },
  };
}

function amount(cents: number): number {
  if (Number.isSafeInteger(cents) && cents > 0) return cents;
  throw new RangeError(`${cents} is no amount of cents`);
}
