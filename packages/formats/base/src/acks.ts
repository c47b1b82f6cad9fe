/**
 * When a record counts as stored: after fsync on a majority of the replicas ("all"), after fsync on
 * the leader ("leader"), or as soon as the leader has received it ("none").
 */
export type Acks = "all" | "leader" | "none";
