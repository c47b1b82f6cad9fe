/** The flags of `grant` and `revoke`, with the right that each stands for. */
export const RIGHT_FLAGS = [
  ["--read <topic>", "read", "topic", "read the topic's records"],
  ["--write <topic>", "write", "topic", "append records to the topic"],
  ["--describe <topic>", "describe", "topic", "see the topic's partitions, offsets and settings"],
  ["--manage <topic>", "manage", "topic", "create, alter and delete the topic"],
  ["--group <group>", "read", "group", "join the group and commit offsets"],
  ["--describe-group <group>", "describe", "group", "see the group's members and lag"],
  ["--manage-group <group>", "manage", "group", "delete the group"],
  [
    "--transaction <id>",
    "write",
    "transaction",
    "use this transactional id, and abort its transactions",
  ],
  [
    "--describe-transaction <id>",
    "describe",
    "transaction",
    "see the transactional id's state and partitions",
  ],
  ["--describe-cluster", "describe", "cluster", "see the cluster's status, health and repairs"],
  ["--admin", "manage", "cluster", "administer the whole cluster"],
] as const;
