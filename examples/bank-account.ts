import { json, type Stratalog } from "@stratalog/client";

type AccountEvent = { readonly type: "Deposited" | "Withdrawn"; readonly cents: number };

/** A withdrawal that the balance does not cover. */
export class InsufficientFunds extends Error {}

const balanceAfter = (balance: number, { type, cents }: AccountEvent): number =>
  type === "Deposited" ? balance + cents : balance - cents;

/**
 * Opens a bank whose accounts are never overdrawn, even when many processes withdraw at once. It
 * uses optimistic concurrency: a withdrawal is stored only if the account has not changed since its
 * balance was read. A payment that is repeated with the same `id` within a week counts once.
 */
export async function openBank(log: Stratalog) {
  await log.admin().createTopic({
    name: "accounts",
    keyIndex: true,
    deduplication: { windowMs: 7 * 86_400_000 },
    ifNotExists: true,
  });
  const accounts = log.stream({ topic: "accounts", value: json<AccountEvent>() });
  return {
    /** A deposit is valid at any balance, so it needs no expected revision. */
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
  throw new RangeError(`${cents} is not a positive integer amount of cents`);
}
