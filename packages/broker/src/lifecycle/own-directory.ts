import { brokerId, CodedError } from "@stratalog/base";
import { type BrokerIdentity, refuseForGood, type StoredMetadata } from "@stratalog/controller";
import { brokerStateOf, type MetadataImage } from "@stratalog/metadata";
import type { Environment } from "../environment.ts";

/**
 * Throws DIRECTORY_UNUSABLE if the metadata says that this data directory was replaced or its
 * broker removed. Ends the broker if later metadata says so.
 */
export function watchOwnDirectory(
  stored: StoredMetadata,
  identity: BrokerIdentity,
  environment: Environment,
  onDecommissioned: () => void,
): void {
  const self = brokerId(identity.brokerId);
  const refusalOf = (image: MetadataImage): CodedError | undefined => {
    const why = refuseForGood(image, { ...identity, brokerId: self });
    if (why === undefined) return undefined;
    const details = { isRemoved: brokerStateOf(image, self).status === "removed" };
    return new CodedError("DIRECTORY_UNUSABLE", why, { details });
  };
  const registers = ({ brokers }: MetadataImage): boolean =>
    brokers.get(self)?.directoryId === identity.directoryId;
  const known = refusalOf(stored.image);
  if (known !== undefined) throw known;
  let wasMember = registers(stored.image);
  stored.onChange((image) => {
    wasMember ||= registers(image);
    const refusal = refusalOf(image);
    if (refusal === undefined) return;
    const end = (): void => environment.onFatal(refusal.message, refusal);
    if (!isDecommissioned(refusal)) stored.flush().then(end, end);
    else if (wasMember) onDecommissioned();
    // A new directory under a removed number is a mistake in the settings. It keeps no metadata, so
    // that its next start does not pass for that of the broker which has left.
    else stored.discard().then(end, end);
  });
}

/** Whether a start was refused because the broker has left its cluster, which is no failure. */
export function isDecommissioned(error: unknown): boolean {
  return CodedError.is(error) && error.details["isRemoved"] === true;
}
