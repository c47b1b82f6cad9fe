import type { ClusterFile } from "./cluster-file.ts";
import { type FileNode, isBlankNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import { type Form, readFields, readList, readText } from "./read-fields.ts";
import { readQueues } from "./read-queues.ts";
import { readTopics } from "./read-topics.ts";
import { readQuotas, readUsers } from "./read-users.ts";

const FILE: Form = {
  what: "the file",
  keys: ["topics", "queues", "roles", "users", "quotas", "profile"],
  advice: {
    schedules: "list each schedule under its queue",
    grants: "list each grant under its user or role",
  },
};

/** Whether a cluster file can have this key at its top level. */
export function isFileKey(key: string): boolean {
  return FILE.keys.includes(key) || key.startsWith("x-");
}

/** Checks all that needs no cluster. The result is complete only if no problem was added. */
export function readClusterFile(root: FileNode, nowMs: number, problems: Problems): ClusterFile {
  const fields = (isBlankNode(root) ? undefined : readFields(root, FILE, problems)) ?? new Map();
  return {
    profile: readText(fields, "profile", problems),
    topics: readTopics(readList(fields, "topics", problems), problems),
    queues: readQueues(readList(fields, "queues", problems), nowMs, problems),
    users: readUsers(fields, problems),
    quotas: readQuotas(readList(fields, "quotas", problems), problems),
  };
}
