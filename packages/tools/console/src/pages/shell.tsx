import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useLoaded } from "../browser/loading.ts";
import { useObserved } from "../browser/observable.ts";
import { linkTo, route } from "../browser/route.ts";
import { useShortcuts } from "../browser/shortcuts.ts";
import { apiSession } from "../data/api.ts";
import { refreshRoster, roster } from "../data/cluster.ts";
import { may } from "../data/session.ts";
import { clusterName } from "../components/cluster-name.ts";
import { DialogHost, openDialog } from "../components/dialog.tsx";
import { Icon } from "../components/icon.tsx";
import { PageHead } from "../components/layout.tsx";
import { Badge, Callout, ToastHost } from "../components/notes.tsx";
import { IfAllowed } from "../components/rights.tsx";
import { AccountTool } from "./access/account.tsx";
import { ClusterPage } from "./cluster/cluster-page.tsx";
import { FindDialog } from "./find-dialog.tsx";
import { GroupPage } from "./groups/group-page.tsx";
import { GroupsPage } from "./groups/groups-page.tsx";
import { MailboxPage } from "./letters/mailbox-page.tsx";
import { MailboxesPage } from "./letters/mailboxes-page.tsx";
import { PreferencesDialog } from "./preferences-dialog.tsx";
import { QueuePage } from "./queues/queue-page.tsx";
import { QueuesPage } from "./queues/queues-page.tsx";
import { allowedSections } from "./sections.ts";
import { SettingsPage } from "./settings-page.tsx";
import { TopicPage } from "./topics/topic-page.tsx";
import { TopicsPage } from "./topics/topics-page.tsx";
import { TransactionPage } from "./transactions/transaction-page.tsx";
import { TransactionsPage } from "./transactions/transactions-page.tsx";

const ROSTER_MS = 7_500;

/** The frame around every page. All pages render again when route or roster change. */
export function Shell() {
  const [asked = "", name = "", tab = ""] = useObserved(route).path;
  const section = asked === "" && !may("describeCluster") ? "topics" : asked;
  const known = useObserved(roster);
  const [isReached, setReached] = useState(true);
  const main = useRef<HTMLElement>(null);
  apiSession.onContact = setReached;
  useLoaded(refreshRoster, [isReached], ROSTER_MS);
  useLayoutEffect(() => {
    if (document.activeElement === document.body) main.current?.focus();
  }, [section, name]);
  const find = (): void => openDialog(<FindDialog />);
  const showPreferences = (): void => openDialog(<PreferencesDialog />);
  useShortcuts({ "Control+k": find, "?": showPreferences });
  return (
    <div class="shell">
      <header class="sidebar">
        <a class="brand" href={linkTo([])}>
          <img src="icon.svg" alt="" />
          <span class="lines">
            <small class="extra">Stratalog</small>
            {clusterName()}
          </span>
        </a>
        <button type="button" class="tool find" title="Go to" onClick={find}>
          <Icon name="search" />
          <span class="grow">Go to</span>
          <kbd>Ctrl K</kbd>
        </button>
        <nav aria-label="Sections">
          {allowedSections().map(({ path, label, icon }) => (
            <a key={path} href={linkTo([path])} aria-current={path === section && "page"}>
              <Icon name={icon} />
              {label}
            </a>
          ))}
        </nav>
        {apiSession.isReadOnly && <Badge tone="warn">Read-only</Badge>}
        <AccountTool />
        <button type="button" class="tool" title="Display and shortcuts" onClick={showPreferences}>
          <Icon name="display" />
          <span>Display and shortcuts</span>
        </button>
        <small>
          {known &&
            `${isReached ? "Connected to" : "Waiting for"} broker ${known.cluster.answeringBrokerId}`}
        </small>
      </header>
      <main key={`${section}/${name}`} ref={main} tabIndex={-1} class={isReached ? "" : "stale"}>
        {!isReached && <LostServer />}
        {pageAt(section, name, tab)}
      </main>
      <DialogHost />
      <ToastHost />
    </div>
  );
}

function pageAt(section: string, name: string, tab: string) {
  switch (section) {
    case "":
      return <ClusterPage />;
    case "topics":
      return name === "" ? (
        <TopicsPage />
      ) : (
        <IfAllowed to={["describeTopic", name]} title={name}>
          <TopicPage name={name} tab={tab} />
        </IfAllowed>
      );
    case "queues":
      return name === "" ? (
        <QueuesPage />
      ) : (
        <IfAllowed to={["describeQueue", name]} title={name}>
          <QueuePage name={name} tab={tab} />
        </IfAllowed>
      );
    case "groups":
      return name === "" ? (
        <GroupsPage />
      ) : (
        <IfAllowed to={["describeGroup", name]} title={name}>
          <GroupPage groupId={name} />
        </IfAllowed>
      );
    case "transactions":
      return name === "" ? <TransactionsPage /> : <TransactionPage id={name} />;
    case "dead-letters":
      return name === "" ? (
        <MailboxesPage />
      ) : (
        <IfAllowed to={["fetch", name]} title={name}>
          <MailboxPage topic={name} />
        </IfAllowed>
      );
    case "settings":
      return (
        <IfAllowed to={["describeCluster"]} title="Settings">
          <SettingsPage />
        </IfAllowed>
      );
    default:
      return <PageHead title="There is no such page" />;
  }
}

/** Offers the same page on the other brokers. */
function LostServer() {
  const own = roster.value?.cluster.answeringBrokerId;
  const others = [...(roster.value?.details.values() ?? [])].filter(
    ({ brokerId, consoleUrl }) => brokerId !== own && /^https?:\/\//.test(consoleUrl),
  );
  return (
    <Callout tone="bad">
      <div class="bar">
        <p class="grow">
          <b>{location.host} is not responding.</b> This page shows the last known state until it is
          back.
        </p>
        {others.map(({ brokerId, consoleUrl }) => (
          <a key={brokerId} class="button" href={consoleUrl + location.hash}>
            Continue on broker {brokerId}
          </a>
        ))}
      </div>
    </Callout>
  );
}
