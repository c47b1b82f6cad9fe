import { brokerId, CodedError } from "@stratalog/base";
import { brokerStateOf, type MetadataImage } from "@stratalog/metadata";
import type { StoredMetadata } from "../controller/stored-metadata.ts";
import type { BrokerIdentity } from "../directory/broker-identity.ts";
import type { Environment } from "../environment.ts";
import { refuseForGood } from "../formation/directory-check.ts";

/**
 * Throws DIRECTORY_UNUSABLE if the metadata says that this data directory was replaced or its
 * broker removed. Ends the broker if later metadata says so. Called by `startBroker`.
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
    return why === undefined ? undefined : new CodedError("DIRECTORY_UNUSABLE", why);
  };
  const known = refusalOf(stored.image);
  if (known !== undefined) throw known;
  let wasRegistered = false;
  stored.onChange((image) => {
    wasRegistered ||= stored.isCurrent;
    const refusal = refusalOf(image);
    if (refusal === undefined) return;
    const end = (): void => environment.onFatal(refusal.message, refusal);
    // A decommissioned broker stops gracefully. Any other refusal is stored and then fatal.
    if (wasRegistered && brokerStateOf(image, self).status === "removed") onDecommissioned();
    else stored.flush().then(end, end);
  });
}
