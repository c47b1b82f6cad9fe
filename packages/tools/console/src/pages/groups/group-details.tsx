import { countText } from "../../core/count-text.ts";
import { type GroupProgress, loadGroup } from "../../data/groups.ts";
import { type Subject, useSubject } from "../../components/dialog.tsx";
import { Badge } from "../../components/notes.tsx";

export const LAG_POLL_MS = 3_000;

export function GroupStateBadge({ state }: { state: string }) {
  if (state === "empty") return <Badge>No members</Badge>;
  return state === "stable" ? (
    <Badge tone="good">Stable</Badge>
  ) : (
    <Badge tone="warn">Rebalancing</Badge>
  );
}

/** A group for a dialog whose change is planned from its offsets. */
export function useGroupSubject(opened: GroupProgress): Subject<GroupProgress> {
  return useSubject(
    opened,
    () => loadGroup(opened.group.groupId),
    ({ group }) => group.offsets,
  );
}

export function lagText({ lag, isPartial }: GroupProgress): string {
  return `${isPartial ? "≥ " : ""}${countText(lag)}`;
}
