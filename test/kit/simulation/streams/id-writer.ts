import { CodedError } from "@stratalog/base";
import type { SendResult } from "@stratalog/client";
import { expectedCode } from "../runner/client-process.ts";
import { type Actor, type Fact, HOOKS } from "./stream-history.ts";

/** How a writer of ids works. */
export interface IdPlan {
  readonly timeoutMs: number;
  readonly hasTransactions: boolean;
  /** All writers draw from so many ids, of which the newest are new. */
  readonly idCount: () => number;
}

const CHANGE_OF_MIND = new Error("the writer aborts");

/** Sends known, new and repeated message ids in every way that the SDK has, and records without. */
export async function writeIds(actor: Actor, plan: IdPlan): Promise<void> {
  const { log, dice, record } = actor;
  const { timeoutMs: deliveryTimeoutMs } = plan;
  const producer = log.producer({ deliveryTimeoutMs, maxBatchBytes: 256 });
  const transactional = log.producer({ deliveryTimeoutMs, transactionTimeoutMs: plan.timeoutMs });
  const stream = log.stream({ topic: HOOKS, producer: { deliveryTimeoutMs } });
  const someNumber = (): number => plan.idCount() - dice.below(dice.pick([4, plan.idCount()]));
  const someFact = (): Fact => ({
    name: actor.newName(),
    ...(!dice.oneIn(3) && { id: `id-${someNumber()}` }),
  });
  const someFacts = (most: number) => Array.from({ length: 1 + dice.below(most) }, someFact);
  const recordOf = (fact: Fact) => ({ topic: HOOKS, value: fact, id: fact.id });
  const listOf = (facts: readonly Fact[]) => facts.map((value) => ({ value, id: value.id }));

  const noted = async (facts: readonly Fact[], work: Promise<readonly SendResult[]>) => {
    try {
      for (const [at, { partition, offset, duplicate }] of (await work).entries()) {
        const place = { partition, offset: Number(offset), duplicate: duplicate === true };
        record({ type: "sent", ...(facts[at] as Fact), ...place });
      }
    } catch (error) {
      if (error !== CHANGE_OF_MIND) expectedCode(error);
      if (CodedError.is(error) && error.outcomeUnknown) return;
      for (const { name } of facts) record({ type: "refused", name });
    }
  };
  const send = (fact = someFact()) =>
    noted(
      [fact],
      producer.send(recordOf(fact)).then((result) => [result]),
    );
  const sendBatch = (facts = someFacts(8)) =>
    noted(facts, producer.sendBatch({ topic: HOOKS, records: listOf(facts) }));
  const transact = (facts = someFacts(3)) => {
    const work = transactional.transaction(async (tx) => {
      const results = await Promise.all(facts.map((fact) => tx.send(recordOf(fact))));
      if (dice.oneIn(2)) throw CHANGE_OF_MIND;
      return results;
    });
    return noted(facts, work);
  };
  /** An id is looked for in its key's partition, so these are not those of the other calls. */
  const append = (): Promise<void> => {
    const first = someNumber();
    const ids = [`pair-${first}`, `pair-${first + 1}`];
    const facts = ids.map((id) => ({ name: actor.newName(), id }));
    // The answer has the offset of the last event only.
    const work = stream.append("pairs", facts, { ids }).then(({ revision, duplicate }) => {
      return [{ offset: revision, duplicate } as SendResult];
    });
    return noted(facts.toReversed(), work);
  };

  const ways = [send, sendBatch, sendBatch, append];
  while (await actor.pause()) {
    // Calls overlap, so that a refused batch has others in flight behind it.
    const calls = [dice.pick(ways)(), dice.pick(ways)()];
    await Promise.all([...calls, ...(plan.hasTransactions ? [transact()] : [])]);
  }
}
