import { formatBytes } from "@stratalog/base";
import { linkTo, setParameters } from "../../browser/route.ts";
import type { PartitionOverview } from "../../core/cluster-overview.ts";
import { countText } from "../../core/count-text.ts";
import { DataTable } from "../../components/data-table.tsx";
import { DetailList, SidePanel } from "../../components/layout.tsx";
import { Callout } from "../../components/notes.tsx";
import { ROLE_NAMES } from "./cluster-map.tsx";

/** The Raft state of a partition, as its leader reports it. */
export function PartitionPanel(props: { partition: PartitionOverview }) {
  const { topic, partition, led, replicas } = props.partition;
  return (
    <SidePanel
      title={`${topic}, partition ${partition}`}
      onClose={() => setParameters({ partition: undefined })}
    >
      {led === undefined ? (
        <Callout tone="warn">
          No broker leads this partition, so it cannot be read or written. An election needs{" "}
          {Math.floor(replicas.length / 2) + 1} of its {replicas.length} replicas.
        </Callout>
      ) : (
        <DetailList
          details={{
            Leader: <b>Broker {led.brokerId}</b>,
            "Raft term": led.leaderEpoch,
            "Commit index": countText(led.commitIndex),
            "Last index": countText(led.lastIndex),
            "First offset": led.logStartOffset,
            "Next offset": led.highWatermark,
            ...(led.archive
              ? {
                  "Archived to": led.archive.endOffset,
                  "Local size": formatBytes(led.sizeBytes),
                  "Archived size":
                    led.archive.archivedBytes === undefined
                      ? "–"
                      : formatBytes(led.archive.archivedBytes),
                }
              : { Size: formatBytes(led.sizeBytes) }),
          }}
        />
      )}
      <DataTable
        label="Replicas"
        rows={replicas}
        columns={[
          { title: "Broker", cell: ({ brokerId }) => `${brokerId}` },
          { title: "Role", cell: ({ role }) => ROLE_NAMES[role] },
          {
            title: "Entries behind",
            variant: "number",
            cell: ({ brokerId }) =>
              led?.followers.find((each) => each.brokerId === brokerId)?.lagBatches,
          },
        ]}
      />
      <a class="button" href={linkTo(["topics", topic], { partition })}>
        Read its records
      </a>
    </SidePanel>
  );
}
