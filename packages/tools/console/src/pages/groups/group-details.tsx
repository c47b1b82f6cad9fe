import { countText } from "../../core/count-text.ts";
import type { GroupProgress } from "../../data/groups.ts";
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

export function lagText({ lag, isPartial }: GroupProgress): string {
  return `${isPartial ? "≥ " : ""}${countText(lag)}`;
}
