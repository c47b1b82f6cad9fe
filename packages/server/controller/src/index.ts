export type { RegistrationFields } from "./broker-registration.ts";
export { ControllerGroup, type OpenController } from "./controller-group.ts";
export { CONTROLLER_PREFIX, ControllerNode } from "./controller-node.ts";
export { controllerVoters } from "./controller-voters.ts";
export { ADDRESS_TICK_MS, AddressBook } from "./formation/address-book.ts";
export type { BrokerIdentity, IdentityStore } from "./formation/broker-identity.ts";
export { ConfirmationGossip } from "./formation/confirmation-gossip.ts";
export { DirectoryCheck, firstEpochOf, refuseForGood } from "./formation/directory-check.ts";
export { EarlierRuns } from "./formation/earlier-runs.ts";
export { saveFormationRecord } from "./formation/formation-record.ts";
export { Formation, type FormedCluster } from "./formation/formation.ts";
export { createIncarnation, startNumberOf } from "./formation/incarnation.ts";
export { OlderCopies, olderCopyRefusal } from "./formation/older-copies.ts";
export type { Seed } from "./formation/seed.ts";
export { WitnessWait } from "./formation/witness-wait.ts";
export { WitnessKeeper } from "./formation/witness-keeper.ts";
export { loadWitnessRecord, type WitnessRecord } from "./formation/witness-record.ts";
export { Witness } from "./formation/witness.ts";
export { metadataMachine } from "./metadata-machine.ts";
export {
  type IndexedImage,
  loadImage,
  STORED_METADATA_PREFIX,
  StoredMetadata,
} from "./stored-metadata.ts";
export { startUpgrade } from "./upgrade/start-upgrade.ts";
