import { accept, type Done, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import { awaitsDirectory } from "../broker-state.ts";
import { brokerIdShape, counterShape } from "../fields.ts";
import type { BrokerRegistration, MetadataImage } from "../image.ts";
import type { CommandResult } from "./command-result.ts";

/**
 * The fields of both commands, fence and unfence. A broker is fenced (marked as unavailable) when
 * its session has expired or it is stopping.
 */
export const fenceBrokerShape = shape.object({
  brokerId: brokerIdShape,
  /** Restricts the command to this registration, so that a newer one is not affected. */
  brokerEpoch: counterShape,
});
export type FenceBroker = Shaped<typeof fenceBrokerShape>;

/** Changes nothing when the broker is fenced already. */
export function handleFenceBroker(image: MetadataImage, command: FenceBroker): CommandResult<Done> {
  const registration = currentRegistration(image, command);
  if ("code" in registration) return registration;
  const { brokerId, brokerEpoch, isFenced } = registration;
  return accept(isFenced ? [] : [{ type: "broker-fenced", brokerId, brokerEpoch }], {});
}

/** Changes nothing when the broker is not fenced. */
export function handleUnfenceBroker(
  image: MetadataImage,
  command: FenceBroker,
): CommandResult<Done> {
  const registration = currentRegistration(image, command);
  if ("code" in registration) return registration;
  const { brokerId, brokerEpoch, isFenced } = registration;
  return accept(isFenced ? [{ type: "broker-unfenced", brokerId, brokerEpoch }] : [], {});
}

function currentRegistration(
  image: MetadataImage,
  command: FenceBroker,
): BrokerRegistration | Refusal {
  const registration = image.brokers.get(command.brokerId);
  // A registration is void once its data directory has been replaced.
  const isRetired = awaitsDirectory(image, command.brokerId);
  if (registration?.brokerEpoch === command.brokerEpoch && !isRetired) return registration;
  return refuse(
    "INVALID_REQUEST",
    `broker ${command.brokerId} has no registration ${command.brokerEpoch}`,
  );
}
