import type { QueueDescription } from "@stratalog/protocol";
import { useLoaded } from "../../browser/loading.ts";
import { linkTo, parameter } from "../../browser/route.ts";
import {
  listVisibleQueues,
  type LiveQueue,
  loadQueue,
  type QueueOverview,
  queuePermissions,
} from "../../data/queues.ts";
import { may } from "../../data/session.ts";
import { Button } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { PageHead, Stat } from "../../components/layout.tsx";
import { EmptyState, LoadNote } from "../../components/notes.tsx";
import { IfAllowed } from "../../components/rights.tsx";
import { HeldReaders } from "../transactions/held-readers.tsx";
import { ActivityTab } from "./activity-tab.tsx";
import { CompletedTab } from "./completed-tab.tsx";
import { JobsTab } from "./jobs-tab.tsx";
import { PauseDialog, ReviveDialog } from "./queue-dialogs.tsx";
import {
  figureText,
  STATE_BADGES,
  QUEUE_LIST_MS,
  QUEUE_POLL_MS,
  QueueBadges,
  queueLink,
} from "./queue-details.tsx";
import { QueueProblems } from "./queue-problems.tsx";
import { BusiestKeysTab, PartitionsTab, SettingsTab } from "./queue-tabs.tsx";
import { SchedulesTab } from "./schedules-tab.tsx";

const TABS = {
  "": "Jobs",
  completed: "Completed",
  keys: "Keys",
  activity: "Activity",
  schedules: "Schedules",
  partitions: "Partitions",
  settings: "Settings",
};
const PARENT = { label: "Queues", link: linkTo(["queues"]) };

/** Finds the queue in the list, which tells its topic without the risk of a refusal. */
export function QueuePage({ name, tab }: { name: string; tab: string }) {
  const topic = parameter("topic");
  const listed = useLoaded(() => listVisibleQueues(topic), [topic], QUEUE_LIST_MS);
  const named = listed.data?.filter((each) => each.name === name);
  const queue = named?.length === 1 ? named[0] : named?.find(({ joined }) => !joined);
  if (queue !== undefined) return <FoundQueue key={queue.queueId} listed={queue} tab={tab} />;
  return (
    <>
      <PageHead title={name} parent={PARENT} />
      <LoadNote of={listed} />
      {named && (
        <div class="card">
          {named.length === 0 ? (
            <EmptyState title="There is no such queue">
              {!may("describeTopic", "*") && <p>Or you do not have permission to see its topic.</p>}
            </EmptyState>
          ) : (
            <EmptyState title="This share group has a queue on several topics">
              {named.map((each) => (
                <a key={each.topic} class="button" href={queueLink(each)}>
                  {each.topic}
                </a>
              ))}
            </EmptyState>
          )}
        </div>
      )}
    </>
  );
}

function FoundQueue({ listed, tab }: { listed: QueueDescription; tab: string }) {
  const loaded = useLoaded(() => loadQueue(listed), [], QUEUE_POLL_MS);
  const state = loaded.data;
  const queue = state?.queue ?? listed;
  const [onQueue, onTopic] = queuePermissions("handleJobs", queue);
  return (
    <>
      <PageHead
        title={queue.name}
        parent={PARENT}
        status={
          <>
            <p class="muted extra">
              on topic <a href={linkTo(["topics", queue.topic])}>{queue.topic}</a>
            </p>
            {state && <QueueBadges state={state} />}
          </>
        }
      >
        {state && <QueueActions state={state} />}
      </PageHead>
      <LoadNote of={loaded} />
      {state && (
        <>
          <QueueProblems state={state} />
          <HeldReaders
            topics={[queue.topic]}
            effect="Later jobs are counted and delivered after the transaction ends."
          />
          <dl class="card stats job-counts">
            {STATE_BADGES.map(({ state: figure, label }) => (
              <Stat key={figure} label={label}>
                {figureText(state, figure) ?? "–"}
              </Stat>
            ))}
            <Stat label="Oldest waiting">{figureText(state, "oldestMs") ?? "–"}</Stat>
          </dl>
          <nav class="tabs" aria-label="Queue">
            {tabsOf(state.queue).map(([path, label]) => (
              <a key={path} href={queueLink(queue, path)} aria-current={path === tab && "page"}>
                {label}
              </a>
            ))}
          </nav>
          {["", "completed", "keys"].includes(tab) && (
            <IfAllowed to={onQueue}>
              <IfAllowed to={onTopic}>
                {tab === "" && <JobsTab queue={state.queue} />}
                {tab === "completed" && <CompletedTab state={state} />}
                {tab === "keys" && queue.fairByKey && <BusiestKeysTab state={state} />}
              </IfAllowed>
            </IfAllowed>
          )}
          {tab === "activity" && <ActivityTab queue={queue} />}
          {tab === "schedules" && <SchedulesTab queue={queue} />}
          {tab === "partitions" && <PartitionsTab state={state} />}
          {tab === "settings" && <SettingsTab queue={queue} />}
        </>
      )}
    </>
  );
}

function tabsOf({ fairByKey }: LiveQueue) {
  return Object.entries(TABS).filter(([path]) => path !== "keys" || fairByKey);
}

function QueueActions({ state: { queue, counts } }: { state: QueueOverview }) {
  return (
    <>
      {!queue.paused && queue.throttle?.reason === "held" && (
        <Button
          changesCluster
          icon="play"
          label="Resume"
          needs={queuePermissions("manageQueue", queue)}
          onClick={() => openDialog(<PauseDialog queue={queue} resumes />)}
        />
      )}
      <Button
        changesCluster
        icon={queue.paused ? "play" : "pause"}
        label={queue.paused ? "Resume" : "Pause"}
        needs={queuePermissions("manageQueue", queue)}
        onClick={() => openDialog(<PauseDialog queue={queue} resumes={queue.paused} />)}
      />
      <Button
        changesCluster
        variant="primary"
        icon="back"
        label="Revive dead jobs"
        needs={queuePermissions("handleJobs", queue)}
        isDisabled={counts.dead === 0}
        onClick={() => openDialog(<ReviveDialog queue={queue} />)}
      />
    </>
  );
}
