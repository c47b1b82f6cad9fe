import { expect, it } from "vitest";
import { TransactionTable } from "./transaction-table.ts";

it("a snapshot keeps the numbers of transactions, also one whose batch is still to come", () => {
  const table = new TransactionTable();
  table.applyBatch({ producerId: 1, epoch: 0, firstOffset: 0 });
  expect([...table.save()!.keys()]).toEqual(["open"]);
  table.applyBegin({ producerId: 2, number: 20, firstOffset: 1 });
  table.applyBatch({ producerId: 2, epoch: 0, firstOffset: 1 });
  table.applyBegin({ producerId: 3, number: 30, firstOffset: 2 });
  const copy = new TransactionTable();
  copy.restore(table.save());
  copy.applyBatch({ producerId: 3, epoch: 0, firstOffset: 2 });
  expect([1, 2, 3].map((id) => copy.find(id)?.number)).toEqual([undefined, 20, 30]);
});
