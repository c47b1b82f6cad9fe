import { useLoaded } from "../../browser/loading.ts";
import { hasErasure } from "../../core/topic-settings.ts";
import { callApi } from "../../data/api.ts";
import { Callout } from "../../components/notes.tsx";

/** Whether a topic's erasure marks take effect. On other topics they are plain deletions. */
export function useHasErasure(name: string): boolean {
  const topic = useLoaded(() => callApi("describeTopic", { name }), [name]).data?.topic;
  return topic ? hasErasure(topic) : false;
}

export function ErasureNote() {
  return (
    <p>
      The key was erased here. The brokers remove its earlier records for good, so any that you
      still see are about to go.
    </p>
  );
}

/** Stands in place of the buttons that copy a record. */
export function MarkNotice({ topic }: { topic: string }) {
  return (
    <Callout tone="warn">
      <h3>Erasure mark</h3>
      {useHasErasure(topic) ? <ErasureNote /> : <p>It takes effect on a topic with erasure.</p>}
      <p>It cannot be sent again, because a copy would also erase the key’s newer records.</p>
    </Callout>
  );
}
