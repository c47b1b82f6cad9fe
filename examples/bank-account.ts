import { json, type Stratalog } from "@stratalog/client";

type AccountEvent = { readonly type: "Deposited" | "Withdrawn"; readonly cents: number };

/** A withdrawal that the balance does not cover. */
export class InsufficientFunds extends Error {}

const balanceAfter = (balance: number, { type, cents }: AccountEvent): number =>
  type === "Deposited" ? balance + cents : balance - cents;

const depositing = (cents: number) => (): AccountEvent[] => [
  { type: "Deposited", cents: amount(cents) },
];

function withdrawing(cents: number) {
  return (balance: number): AccountEvent[] => {
    if (balance < cents) throw new InsufficientFunds(`the account has ${balance} cents`);
    return [{ type: "Withdrawn", cents: amount(cents) }];
  };
}

/**
 * Opens a bank whose accounts are never overdrawn, even when many processes withdraw at once. It
 * uses optimistic concurrency: a withdrawal is stored only if the account has not changed since its
 * balance was read. A payment that is repeated with the same `id` within 3 days counts once.
 */
export async function openBank(log: Stratalog) {
  await log.admin().createTopic({
    name: "accounts",
    partitions: 1,
    keyIndex: true,
    deduplication: { windowMs: 3 * 86_400_000 },
    ifNotExists: true,
  });
  const accounts = log.stream({
    topic: "accounts",
    value: json<AccountEvent>(),
    initial: () => 0,
    fold: balanceAfter,
  });
  return {
    /** Resolves to the new balance. */
    async deposit(account: string, cents: number, id: string): Promise<number> {
      return (await accounts.update(account, { id, decide: depositing(cents) })).state;
    },

    /** Resolves to the new balance, or rejects with InsufficientFunds. */
    async withdraw(account: string, cents: number, id: string): Promise<number> {
      return (await accounts.update(account, { id, decide: withdrawing(cents) })).state;
    },

    /** Changes both accounts, or rejects with InsufficientFunds and changes neither. */
    async transfer(from: string, to: string, cents: number, id: string): Promise<void> {
      await log.updateStreams(async (tx) => {
        await tx.update(accounts, from, { id, decide: withdrawing(cents) });
        await tx.update(accounts, to, { decide: depositing(cents) });
      });
    },

    async balance(account: string): Promise<number> {
      return (await accounts.load(account)).state;
    },
  };
}

function amount(cents: number): number {
  if (Number.isSafeInteger(cents) && cents > 0) return cents;
  throw new RangeError(`${cents} is not a positive integer amount of cents`);
}
