export { type DataPlace, type LogStorageRig, logStorageContract } from "./log-storage-contract.ts";
export { type PeerLinkRig, peerLinkContract, testHello } from "./peer-link-contract.ts";
export { RecordingPeerHandler } from "./recording-peer-handler.ts";
export { MemoryLog } from "./memory-log.ts";
export { MemoryLogStorage } from "./memory-log-storage.ts";
export { plainFrameCodec } from "./plain-frame-codec.ts";
export { HostCluster } from "./host-cluster.ts";
export { MemoryPeerNetwork } from "./memory-peer-network.ts";
export { decodeWireMessages, encodeWireMessages } from "../core/wire-codec.ts";
export type { RaftWireMessage, SnapshotPart, WireMessage } from "../core/wire-message.ts";
export {
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
} from "../core/call-codec.ts";
export { encodeConfChange, entryOf } from "../core/entry-frames.ts";
export { membershipAfter, membershipContext } from "../core/membership-codec.ts";
export { decodeHandshake, encodeHandshake } from "../core/handshake.ts";
export { MessageAssembler, MessageBatch } from "../core/message-framing.ts";
export { RIG_BROKERS, RIG_HOST, TcpRig } from "./tcp-rig.ts";
export { MalformedMessageError } from "../core/malformed-message.ts";
export { type RaftHostOptions } from "../io/host-options.ts";
export { type TcpPeerLinkOptions } from "../node/tcp-options.ts";
export { PEER_MESSAGE } from "../ports/peer-link.ts";
