import { type BrokerId, messageOf } from "@stratalog/base";
import type { LocalBroker } from "../local-broker.ts";

/**
 * Asks every broker at once, because any of them may have had a replica. A string stands for a
 * broker that has not answered, and says why.
 */
export async function askAllBrokers<Answer>(
  { view }: LocalBroker,
  ask: (broker: BrokerId) => Promise<Answer>,
): Promise<ReadonlyMap<BrokerId, Answer | string>> {
  const answers = [...view.image.brokers.keys()].map(
    async (broker) => [broker, await ask(broker).catch(messageOf)] as const,
  );
  return new Map(await Promise.all(answers));
}
