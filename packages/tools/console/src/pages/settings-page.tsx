import type { BrokerConfigEntry } from "@stratalog/protocol";
import { useLoaded } from "../browser/loading.ts";
import { parameter, setParameters } from "../browser/route.ts";
import { visibleJson } from "../core/byte-text.ts";
import { plural } from "../core/count-text.ts";
import { callApi } from "../data/api.ts";
import { describeBrokers } from "../data/cluster.ts";
import { CopyButton, isSearched, NameSearch, Segments } from "../components/controls.tsx";
import { DataTable, paged, type TableColumn } from "../components/data-table.tsx";
import { PageHead } from "../components/layout.tsx";
import { Badge, Callout, LoadNote } from "../components/notes.tsx";
import { ClientText } from "../components/texts.tsx";

interface Setting extends BrokerConfigEntry {
  /** Its value on each broker, where they differ. */
  readonly variants: readonly (BrokerConfigEntry & { readonly brokerId: number })[];
}

const VIEWS: Readonly<Record<string, (setting: Setting) => boolean>> = {
  All: () => true,
  Configured: ({ origin, variants }) => origin !== "" || variants.length > 0,
  Differing: ({ variants }) => variants.length > 0,
};

const COLUMNS: readonly TableColumn<Setting>[] = [
  {
    title: "Setting",
    cell: ({ name, meaning }) => (
      <div class="setting">
        <code>{name}</code>
        <small>{meaning}</small>
      </div>
    ),
  },
  {
    title: "Value",
    cell: (setting) =>
      setting.variants.length === 0 ? (
        <SettingValue entry={setting} />
      ) : (
        setting.variants.map((entry) => <SettingValue key={entry.brokerId} entry={entry} />)
      ),
  },
];

async function loadSettings() {
  const { brokers } = await callApi("getMetadata", {});
  const answers = await describeBrokers(brokers, true);
  const entries = answers.flatMap(({ brokerId, settings }) =>
    settings.map((entry) => ({ ...entry, brokerId })),
  );
  const settings = (answers[0]?.settings ?? []).map((first): Setting => {
    const all = entries.filter(({ name }) => name === first.name);
    return { ...first, variants: all.every(({ value }) => value === first.value) ? [] : all };
  });
  return { settings, silentCount: brokers.length - answers.length };
}

export function SettingsPage() {
  const loaded = useLoaded(loadSettings, []);
  const { settings = [], silentCount = 0 } = loaded.data ?? {};
  const view = Object.keys(VIEWS).find((name) => name === parameter("show")) ?? "All";
  const { rows, pager } = paged(
    settings.filter((each) => isSearched(`${each.name} ${each.meaning}`) && VIEWS[view]?.(each)),
    25,
  );
  return (
    <>
      <PageHead
        title="Settings"
        status={<span class="muted">as the brokers read them at start-up</span>}
      />
      <div class="bar">
        <NameSearch label="Find a setting" />
        <Segments
          label="Show"
          choices={Object.keys(VIEWS)}
          value={view}
          onChange={(show) => setParameters({ show, page: undefined })}
        />
      </div>
      <LoadNote of={loaded} />
      {silentCount > 0 && (
        <Callout tone="warn">{plural(silentCount, "broker")} did not respond.</Callout>
      )}
      {loaded.data && <DataTable label="Settings" columns={COLUMNS} rows={rows} />}
      {pager}
    </>
  );
}

function SettingValue({ entry }: { entry: BrokerConfigEntry & { readonly brokerId?: number } }) {
  const { name, value, origin, brokerId } = entry;
  return (
    <div class="setting-value">
      {brokerId !== undefined && <Badge>Broker {brokerId}</Badge>}
      <div class="grow">
        {value === "" ? (
          <i class="muted">not set</i>
        ) : (
          <code>
            <ClientText text={value} />
          </code>
        )}
      </div>
      <small title={origin}>{entry.source || "default"}</small>
      {value !== "" && (
        <CopyButton
          label={`Copy ${name} as YAML`}
          text={() => `${name}: ${/^\w+$/.test(value) ? value : visibleJson(value)}`}
        />
      )}
    </div>
  );
}
