import { type Refusal, refuse } from "@stratalog/base";
import { EPOCH_MAX } from "../producer-id.ts";
import type { InstanceRequest } from "../transaction-command.ts";
import {
  type Instance,
  isSameInstance,
  type TransactionalProducer,
} from "../transactions-state.ts";

export function unknownId(transactionalId: string): Refusal {
  const message = `transactional id ${transactionalId} is unknown, or was forgotten while idle`;
  return refuse("TRANSACTION_NOT_FOUND", message, { transactionalId });
}

export function fenced({ transactionalId }: TransactionalProducer): Refusal {
  const message = `a newer producer has taken over transactional id ${transactionalId}; close this one`;
  return refuse("PRODUCER_FENCED", message, { transactionalId });
}

export function invalidState({ transactionalId }: TransactionalProducer, why: string): Refusal {
  const message = `transactional id ${transactionalId}: ${why}`;
  return refuse("INVALID_TRANSACTION_STATE", message, { transactionalId });
}

/** Refuses all but the producer's current instance. */
export function refuseInstance(
  producer: TransactionalProducer,
  request: InstanceRequest,
): Refusal | undefined {
  const { transactionalId, previous, endings } = producer;
  if (isSameInstance(producer, request) && request.epoch <= EPOCH_MAX) return undefined;
  if (isSameInstance(previous, request)) return interrupted(producer, request);
  const isOwn = ({ producerId }: Instance): boolean => producerId === request.producerId;
  if ([producer, previous ?? producer, ...endings].some(isOwn)) return fenced(producer);
  const message = `transactional id ${transactionalId} does not belong to producer ${request.producerId}`;
  return refuse("TRANSACTION_NOT_FOUND", message, { transactionalId });
}

function interrupted(producer: TransactionalProducer, instance: Instance): Refusal {
  const { transactionalId, timeoutMs, endings } = producer;
  const ending = endings.find((each) => isSameInstance(each, instance));
  const causes: Partial<Record<string, string>> = {
    timeout: `it was open for longer than its timeout of ${timeoutMs} ms`,
    operator: "an operator requested it",
  };
  const cause = causes[ending?.reason ?? ""];
  const message = `the transaction of ${transactionalId} was aborted: ${cause ?? "its producer restarted"}`;
  const details = cause === undefined || ending === undefined ? {} : { reason: ending.reason };
  return refuse("TRANSACTION_ABORTED", message, { transactionalId, ...details });
}
