import type { WriterRequest } from "@stratalog/services";
import type { KafkaCall } from "../handler.ts";
import { LateRequests } from "./late-requests.ts";

/** Each takes a few hundred bytes. One that is forgotten costs its client at most one retry. */
const PRODUCERS_MAX = 50_000;
/** The version in which kafkajs sends all requests of a transaction. */
const KAFKAJS_VERSION = 1;

/** The coordinator that a request is for: the transaction's, or with `groupId` the group's. */
export interface Addressee {
  readonly groupId?: string;
  readonly leadingSinceMs: number;
}

/** Applies the rule of {@link LateRequests} to the connections of one listener. */
export class ProducerConnections {
  readonly #late = new LateRequests(PRODUCERS_MAX);

  /** Notes an epoch that was just made for a new instance of a producer. */
  begin(writer: WriterRequest, addressee: Addressee): void {
    this.#late.begin(arrivalOf(writer, addressee));
  }

  /** Whether a request may take effect. If not, it needs an error that its client retries. */
  admits(writer: WriterRequest, addressee: Addressee, { client, version }: KafkaCall): boolean {
    // kafkajs never repeats EndTxn or AddOffsetsToTxn. It does not name its software either, which
    // tells it from librdkafka in the same version.
    const wouldRepeat = version !== KAFKAJS_VERSION || client.software !== undefined;
    const arrival = { ...arrivalOf(writer, addressee), connection: client };
    return this.#late.admits(arrival, { wouldRepeat });
  }
}

/** The key has the name on which the caller's right was checked, which keeps users apart. */
function arrivalOf(writer: WriterRequest, { groupId, leadingSinceMs }: Addressee) {
  const name = groupId === undefined ? `id ${writer.transactionalId}` : `group ${groupId}`;
  // In the second protocol every transaction has a new epoch, and each would be doubted. The rule
  // still keeps late offsets from replacing newer ones of the same transaction.
  const epoch = writer.joins === true ? "any" : writer.epoch;
  return { producer: `${writer.producerId} ${epoch} ${name}`, leadingSinceMs };
}

/** The producer that a request names. */
export function writerOf(request: {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly producerEpoch: number;
}): WriterRequest {
  const { transactionalId, producerId, producerEpoch: epoch } = request;
  return { transactionalId, producerId, epoch };
}
