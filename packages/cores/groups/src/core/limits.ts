// Limits of one coordinator.

/** Maximum length of a group's name. */
export const GROUP_ID_LENGTH_MAX = 249;
/** Maximum members per group. */
export const MEMBERS_PER_GROUP_MAX = 1_000;
/** Maximum partitions of one group. Topics beyond it, in name order, are not assigned. */
export const PARTITIONS_PER_GROUP_MAX = 50_000;
/**
 * In a classic group (Kafka's classic protocol) all subscriptions together are one log entry, and
 * all assignments another. This is the maximum of each, in Base64 characters.
 */
export const CLASSIC_TEXT_LENGTH_MAX = 16_777_216;
/** Maximum protocols that a member of a classic group offers. */
export const PROTOCOLS_PER_MEMBER_MAX = 16;
/** Maximum topic names and prefixes in one member's subscription. */
export const TOPICS_PER_MEMBER_MAX = 1_000;
/** Maximum length of instance id, client id and rack. */
export const NAME_LENGTH_MAX = 255;
/** Time without a heartbeat after which a member is removed, in milliseconds: range and default. */
export const SESSION_TIMEOUT_MS = { min: 1_000, max: 1_800_000, default: 45_000 } as const;
/**
 * Time that a member has to give up partitions, in milliseconds: range and default. Kafka's clients
 * send their `max.poll.interval.ms`, which may be any 32-bit number.
 */
export const REBALANCE_TIMEOUT_MS = { min: 1_000, max: 0x7fff_ffff, default: 300_000 } as const;
/** Maximum partitions per commit. */
export const OFFSETS_PER_COMMIT_MAX = 10_000;
/** Maximum UTF-8 bytes of one offset's metadata. */
export const OFFSET_METADATA_BYTES_MAX = 4_096;
/** Maximum UTF-8 bytes of all metadata in one commit. */
export const COMMIT_METADATA_BYTES_MAX = 262_144;
/** Maximum transactions with pending offsets per coordinator. */
export const PENDING_WRITERS_MAX = 10_000;
/** Maximum groups per coordinator. Below this a group can always be created. */
export const GROUPS_MAX = 100_000;
