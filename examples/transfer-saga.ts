// Moves money between accounts in any partitions, and returns it if the receiver refuses it.
import { json, type Stratalog, string } from "@stratalog/client";

type AccountEvent =
  | { readonly type: "Opened"; readonly cents: number }
  | { readonly type: "Closed" }
  | { readonly type: "Booked" | "Refused"; readonly step: string; readonly cents: number };

interface Account {
  status: "Missing" | "Opened" | "Closed";
  cents: number;
  readonly outcomes: Record<string, "Booked" | "Refused">;
}

interface Payment {
  readonly from: string;
  readonly to: string;
  readonly cents: number;
}

type Outcome = "Debited" | "Declined" | "Completed" | "Bounced" | "Refunded";
type TransferEvent = ({ readonly type: "Requested" } & Payment) | { readonly type: Outcome };
type Transfer = Payment & { readonly status: TransferEvent["type"] };

function foldAccount(account: Account, event: AccountEvent): Account {
  if ("step" in event) account.outcomes[event.step] = event.type;
  else account.status = event.type;
  if (event.type === "Opened" || event.type === "Booked") account.cents += event.cents;
  return account;
}

function foldTransfer(transfer: Transfer | null, event: TransferEvent): Transfer | null {
  if (event.type !== "Requested") return transfer && { ...transfer, status: event.type };
  return { from: event.from, to: event.to, cents: event.cents, status: event.type };
}

/** Creates the topics, and returns their streams. */
export async function openLedger(log: Stratalog) {
  for (const name of ["ledger", "transfers"]) {
    await log.admin().createTopic({ name, partitions: 3, keyIndex: true, ifNotExists: true });
  }
  const initial = (): Account => ({ status: "Missing", cents: 0, outcomes: {} });
  return {
    accounts: log.stream({ topic: "ledger", initial, fold: foldAccount }),
    transfers: log.stream({
      topic: "transfers",
      value: json<TransferEvent>(),
      initial: (): Transfer | null => null,
      fold: foldTransfer,
    }),
  };
}

type Ledger = Awaited<ReturnType<typeof openLedger>>;

/** Starts a transfer, unless one with this id exists. */
export async function requestTransfer(ledger: Ledger, id: string, payment: Payment): Promise<void> {
  const { from, to, cents } = payment;
  if (!Number.isSafeInteger(cents) || cents <= 0)
    throw new RangeError(`cannot send ${cents} cents`);
  for (const account of [from, to]) {
    const { revision } = await ledger.accounts.last(account);
    if (revision === "none") throw new RangeError(`there is no account ${account}`);
  }
  await ledger.transfers.update(id, {
    decide: (transfer) => (transfer === null ? [{ type: "Requested", from, to, cents }] : []),
  });
}

/** Takes the next step of a transfer after each of its events, until the client closes. */
export function runTransfers(log: Stratalog, ledger: Ledger, group = "transfers"): Promise<void> {
  return log.consumer({ group, topics: ["transfers"], key: string }).run({
    orderBy: "key",
    concurrency: 16,
    handler: async ({ key: id }) => {
      if (id === null) return;
      const { state } = await ledger.transfers.load(id);
      const type = state && (await takeStep(ledger, id, state));
      if (type === null) return;
      await ledger.transfers.update(id, {
        decide: (current) => (current?.status === state?.status ? [{ type }] : []),
      });
    },
  });
}

async function takeStep(ledger: Ledger, id: string, transfer: Transfer): Promise<Outcome | null> {
  const { from, to, cents, status } = transfer;
  if (status === "Requested") {
    return (await book(ledger, from, `debit:${id}`, -cents)) ? "Debited" : "Declined";
  }
  if (status === "Debited") {
    return (await book(ledger, to, `credit:${id}`, cents)) ? "Completed" : "Bounced";
  }
  if (status === "Bounced") {
    return (await book(ledger, from, `refund:${id}`, cents)) ? "Refunded" : null;
  }
  return null;
}

/** Decides a step once. Every repeat changes nothing, and gets the same answer. */
async function book(ledger: Ledger, key: string, step: string, cents: number): Promise<boolean> {
  const { state } = await ledger.accounts.update(key, {
    decide: (account) => {
      if (account.status === "Missing" || step in account.outcomes) return [];
      const isOpen = account.status === "Opened" || step.startsWith("refund:");
      return [{ type: isOpen && account.cents + cents >= 0 ? "Booked" : "Refused", step, cents }];
    },
  });
  return state.outcomes[step] === "Booked";
}
