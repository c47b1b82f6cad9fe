import { isProtected } from "@stratalog/metadata";
import type { TopicDescription } from "@stratalog/protocol";
import { settingsByName } from "../../core/topic-settings.ts";
import { Badge } from "../../components/notes.tsx";

export function ProtectedBadge({ topic }: { topic: TopicDescription | undefined }) {
  return topic && isProtected(settingsByName(topic)) ? <Badge tone="good">Protected</Badge> : null;
}
