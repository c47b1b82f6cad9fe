// An order is an entity, and its key is a random id, because erasure leaves the key behind.
import { json, type Stratalog } from "@stratalog/client";
import { z } from "zod";
import { goods } from "./stock.ts";

export const orderForm = goods.extend({ email: z.email().max(254) });

const LATER_TYPES = ["reserved", "rejected", "paid", "expired"] as const;
const newType = z.string().refine((type) => !["placed", ...LATER_TYPES].includes(type));
const eventSchema = z.union([
  orderForm.extend({ type: z.literal("placed") }),
  z.object({ type: z.enum(LATER_TYPES) }),
  // During a deployment, newer instances write types that this one must pass over.
  z.object({ type: newType.transform(() => "unknown" as const) }),
]);
export const orderEvent = json(eventSchema);

type OrderEvent = z.infer<typeof eventSchema>;
type Status = OrderEvent["type"] | "missing";
export type Orders = Awaited<ReturnType<typeof openOrders>>;

/** A command that the order's status does not allow. */
export class Refusal extends Error {
  readonly status: number;

  constructor(reason: Status | "erased") {
    super(`the order is ${reason}`);
    this.status = reason === "missing" ? 404 : 409;
  }
}

/** Creates the topic, and returns the commands. Each of them is safe to repeat. */
export async function openOrders(log: Stratalog) {
  const erasure = { withinMs: 7 * 86_400_000 };
  await log
    .admin()
    .createTopic({ name: "orders", partitions: 3, keyIndex: true, erasure, ifNotExists: true });
  const orders = log.stream({
    topic: "orders",
    value: orderEvent,
    initial: (): Status => "missing",
    fold: (status, { type }): Status => (type === "unknown" ? status : type),
  });

  async function isErased(id: string): Promise<boolean> {
    const { records } = await orders.read(id, { direction: "backwards", max: 1 });
    return records[0]?.value === null;
  }

  /** Stores an event if the order has the status `from`. A late call therefore changes nothing. */
  function advance(id: string, from: Status, event: OrderEvent) {
    return orders.update(id, { decide: (status) => (status === from ? [event] : []) });
  }

  return {
    advance,

    async place(id: string, form: z.infer<typeof orderForm>) {
      if (await isErased(id)) throw new Refusal("erased");
      return await advance(id, "missing", { type: "placed", ...form });
    },

    async pay(id: string) {
      const written = await advance(id, "reserved", { type: "paid" });
      if (written.state !== "paid") throw new Refusal(written.state);
      return written;
    },

    /** Refuses an open order, because nothing would release its goods. */
    async erase(id: string) {
      const { state, revision } = await orders.load(id);
      const hasEnded = ["paid", "rejected", "expired"].includes(state);
      if (!hasEnded && !(await isErased(id))) throw new Refusal(state);
      return await orders.delete(id, { erase: true, expected: revision });
    },
  };
}
