/** The damage of a group is stored as text, so a contradiction is known by its first words. */
const PREFIX = "the log contradicts the cluster's";

/** The reason for `markDamaged` by which a log's files are kept when its group is dropped. */
export function contradictionReason(detail: string): string {
  return (
    `${PREFIX} (${detail}): some broker has run on an older copy of its data directory; these ` +
    "files may be the last copy of acknowledged records, and are kept"
  );
}

/** Whether the reason of a group's damage is a contradiction. */
export function isContradiction(reason: string | undefined): boolean {
  return reason?.startsWith(PREFIX) === true;
}
