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
  const { topic, partition, leaderState, replicas } = props.partition;
  return (
    <SidePanel
      title={`${topic}, partition ${partition}`}
      onClose={() => setParameters({ partition: undefined })}
    >
      {leaderState === undefined ? (
        <Callout tone="warn">
          No broker leads this partition, so it cannot be read or written. An election needs{" "}
          {Math.floor(replicas.length / 2) + 1} of its {replicas.length} replicas.
        </Callout>
      ) : (
        <DetailList
          details={{
            Leader: <b>Broker {leaderState.brokerId}</b>,
            "Raft term": leaderState.leaderEpoch,
            "Commit index": countText(leaderState.commitIndex),
            "Last index": countText(leaderState.lastIndex),
            "First offset": leaderState.logStartOffset,
            "Next offset": leaderState.highWatermark,
            ...(leaderState.archive
              ? {
                  "Archived to": leaderState.archive.endOffset,
                  "Local size": formatBytes(leaderState.sizeBytes),
                  "Archived size":
                    leaderState.archive.archivedBytes === undefined
                      ? "–"
                      : formatBytes(leaderState.archive.archivedBytes),
                }
              : { Size: formatBytes(leaderState.sizeBytes) }),
            "On disk": formatBytes(leaderState.storedBytes ?? 0),
            "To compress": formatBytes(leaderState.compressionBacklogBytes),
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
              leaderState?.followers.find((each) => each.brokerId === brokerId)?.lagBatches,
          },
        ]}
      />
      <a class="button" href={linkTo(["topics", topic], { partition })}>
        Read its records
      </a>
    </SidePanel>
  );
}
