import { useState } from "preact/hooks";
import { useLoaded } from "../browser/loading.ts";
import { linkTo, navigate } from "../browser/route.ts";
import { countText } from "../core/count-text.ts";
import { listAllTopics } from "../data/cluster.ts";
import { listAllGroups } from "../data/groups.ts";
import { listVisibleQueues } from "../data/queues.ts";
import { SearchBox } from "../components/controls.tsx";
import { closeDialog, Dialog } from "../components/dialog.tsx";
import { Callout, LoadNote } from "../components/notes.tsx";
import { ClientText } from "../components/texts.tsx";
import { queueLink } from "./queues/queue-details.tsx";
import { allowedSections } from "./sections.ts";

const SHOWN_MAX = 10;

/** Finds a topic, a queue, a group or a page by its name. */
export function FindDialog() {
  const [text, setText] = useState("");
  const [index, setIndex] = useState(0);
  const lists = [
    useLoaded(listAllTopics, []),
    useLoaded(listVisibleQueues, []),
    useLoaded(listAllGroups, []),
  ] as const;
  const [{ data: topics = [] }, { data: queues = [] }, { data: { groups = [], gap } = {} }] = lists;
  const error = lists.find((list) => list.error)?.error;
  const isLoaded = lists.every(({ data }) => data !== undefined);
  const matches = [
    ...topics.map(({ name }) => ({ name, kind: "Topic", link: linkTo(["topics", name]) })),
    ...queues.map((queue) => ({
      name: queue.name,
      kind: queue.joined ? `Queue on ${queue.topic}` : "Queue",
      link: queueLink(queue),
    })),
    ...groups.map(({ groupId: name }) => ({ name, kind: "Group", link: linkTo(["groups", name]) })),
    ...allowedSections().map(({ label: name, path }) => ({
      name,
      kind: "Page",
      link: linkTo([path]),
    })),
  ].filter(({ name }) => name.toLowerCase().includes(text.trim().toLowerCase()));
  const found = matches.slice(0, SHOWN_MAX);
  const onKeyDown = (event: KeyboardEvent): void => {
    const chosen = found[index];
    if (chosen === undefined) return;
    if (event.key === "ArrowDown") setIndex(Math.min(found.length - 1, index + 1));
    else if (event.key === "ArrowUp") setIndex(Math.max(0, index - 1));
    else if (event.key === "Enter") {
      closeDialog();
      navigate(chosen.link);
    } else return;
    event.preventDefault();
  };
  return (
    <Dialog title="Go to">
      <div onKeyDown={onKeyDown} onInput={() => setIndex(0)}>
        <SearchBox label="Topic, queue, group or page" value={text} onChange={setText} />
      </div>
      <div class="found">
        {found.map(({ name, kind, link }, at) => (
          <a key={link} href={link} aria-current={at === index} onClick={closeDialog}>
            <ClientText text={name} /> <small>{kind}</small>
          </a>
        ))}
        {found.length === 0 && isLoaded && gap === undefined && (
          <p class="muted">Nothing matches this name. To find a record, open its topic.</p>
        )}
        {matches.length > found.length && (
          <p class="muted">
            {countText(matches.length - found.length)} more. Type more of the name.
          </p>
        )}
      </div>
      <LoadNote of={{ data: isLoaded || undefined, error }} />
      {gap !== undefined && <Callout tone="warn">{gap}, so groups may be missing.</Callout>}
    </Dialog>
  );
}
