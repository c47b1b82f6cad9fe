export {
  type BodyFormat,
  declareCall,
  EMPTY_BODY,
  jsonBody,
  type PeerCall,
  RAW_BODY,
} from "./io/declare-call.ts";
export { PeerHub } from "./io/peer-hub.ts";
export type { GroupFailure } from "./io/group-failure.ts";
export { forceMembership } from "./io/membership/force-membership.ts";
export { leaderOfRole, observeRole } from "./io/observe-role.ts";
export { RaftHost } from "./io/raft-host.ts";
export { hasBrokerName } from "./node/certificate-refusal.ts";
export type { TcpLimits } from "./node/tcp-options.ts";
export { TcpPeerLink } from "./node/tcp-peer-link.ts";
export type { Calls } from "./ports/calls.ts";
export type * from "./ports/frame.ts";
export type { DirectGossipChannel, GossipChannel } from "./ports/gossip-channel.ts";
export type * from "./ports/log-storage.ts";
export type * from "./ports/membership.ts";
export { HELLO_RUNS_MAX } from "./ports/peer-link.ts";
export type * from "./ports/peer-link.ts";
export type * from "./ports/raft-group.ts";
