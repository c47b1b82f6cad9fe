import { useState } from "preact/hooks";
import { useLoaded } from "../browser/loading.ts";
import { linkTo, navigate } from "../browser/route.ts";
import { listAllTopics } from "../data/cluster.ts";
import { listAllGroups } from "../data/groups.ts";
import { listVisibleQueues } from "../data/queues.ts";
import { SearchBox } from "../components/controls.tsx";
import { closeDialog, Dialog } from "../components/dialog.tsx";
import { ClientText } from "../components/texts.tsx";
import { queueLink } from "./queues/queue-details.tsx";
import { allowedSections } from "./sections.ts";

const SHOWN_MAX = 10;

/** Finds a topic, a queue, a group or a page by its name. */
export function FindDialog() {
  const [text, setText] = useState("");
  const [index, setIndex] = useState(0);
  const topics = useLoaded(listAllTopics, []).data ?? [];
  const queues = useLoaded(listVisibleQueues, []).data ?? [];
  const groups = useLoaded(listAllGroups, []).data?.groups ?? [];
  const found = [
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
  ]
    .filter(({ name }) => name.toLowerCase().includes(text.trim().toLowerCase()))
    .slice(0, SHOWN_MAX);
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
        {found.length === 0 && (
          <p class="muted">Nothing matches this name. To find a record, open its topic.</p>
        )}
      </div>
    </Dialog>
  );
}
