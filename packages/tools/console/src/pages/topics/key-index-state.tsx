import type { TopicDescription } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { hasReadyIndex, indexedShare } from "../../data/key-index.ts";
import { Badge, Callout } from "../../components/notes.tsx";
import { ClientText, RecordLink } from "../../components/texts.tsx";

const POLL_MS = 1_000;

export function KeyIndexBadge({ topic }: { topic: TopicDescription }) {
  if (hasReadyIndex(topic)) return <Badge tone="good">Key index ready</Badge>;
  if (topic.keyIndex === "KEY_INDEX_STATE_BUILDING") return <BuildBadge topic={topic.name} />;
  return topic.misplacedKey ? <Badge tone="warn">Key index failed</Badge> : null;
}

function BuildBadge({ topic }: { topic: string }) {
  const share = useLoaded(() => indexedShare(topic), [topic], POLL_MS).data ?? 0;
  return <Badge>Key index building, {Math.floor(share * 100)}%</Badge>;
}

/** Why the build of a key index has failed, if it has. */
export function KeyIndexFailure({ topic: { name, misplacedKey } }: { topic: TopicDescription }) {
  if (!misplacedKey) return null;
  const { key, partition, rightPartition } = misplacedKey;
  return (
    <Callout tone="warn">
      <p>
        The key index was turned off again: the key{" "}
        <code>
          <ClientText text={key} />
        </code>{" "}
        is in partition {partition}, and belongs to partition {rightPartition}.{" "}
        <RecordLink topic={name} place={misplacedKey} />
      </p>
    </Callout>
  );
}
