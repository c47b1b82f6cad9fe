// Each item is an entity. It shares one partition with the receipts, so both can change together.
import { json, type Stratalog } from "@stratalog/client";
import { z } from "zod";

export const goods = z.object({
  item: z.string().regex(/^[\w-]{1,64}$/),
  quantity: z.int().min(1).max(1_000_000),
});

type Goods = z.infer<typeof goods>;
type Receipt = Goods & { readonly isAccepted: boolean };
export type Stock = Awaited<ReturnType<typeof openStock>>;

/** Creates the topic, and returns the commands. Each of them is safe to repeat. */
export async function openStock(log: Stratalog) {
  await log
    .admin()
    .createTopic({ name: "stock", partitions: 1, keyIndex: true, ifNotExists: true });
  const receipts = log.stream({ topic: "stock", value: json<Receipt>() });
  const items = log.stream({
    topic: "stock",
    initial: () => 0,
    fold: (count: number, event: { readonly quantity: number }) => count + event.quantity,
  });

  /** Adds goods, or takes them if there are enough. A repeat gets the first answer. */
  async function changeOnce(receipt: string, item: string, quantity: number): Promise<boolean> {
    const { result } = await log.updateStreams(async (tx) => {
      const { event } = await receipts.last(receipt);
      if (event !== undefined) return event.isAccepted;
      const { events } = await tx.update(items, `item:${item}`, {
        decide: (count) => (count + quantity < 0 ? [] : [{ quantity }]),
      });
      const isAccepted = events.length > 0;
      tx.append(receipts, receipt, [{ item, quantity, isAccepted }], { expected: "none" });
      return isAccepted;
    });
    return result === true;
  }

  return {
    count: async (item: string) => (await items.load(`item:${item}`)).state,
    deliver: (id: string, { item, quantity }: Goods) =>
      changeOnce(`delivery:${id}`, item, quantity),
    reserve: (order: string, { item, quantity }: Goods) =>
      changeOnce(`reservation:${order}`, item, -quantity),

    async release(order: string): Promise<void> {
      const { event } = await receipts.last(`reservation:${order}`);
      if (event?.isAccepted) await changeOnce(`release:${order}`, event.item, -event.quantity);
    },
  };
}
