import { linkTo, navigate } from "../../browser/route.ts";
import { plural } from "../../core/count-text.ts";
import { callApi } from "../../data/api.ts";
import { expectedOffsetsOf, type GroupProgress, membersInTheWay } from "../../data/groups.ts";
import { DeleteDialog } from "../../components/dialog.tsx";
import { useGroupSubject } from "./group-details.tsx";

export function DeleteGroupDialog({ progress }: { progress: GroupProgress }) {
  const subject = useGroupSubject(progress);
  const { group, partitions } = subject.state;
  const { groupId } = group;
  const submit = async (): Promise<void> => {
    await callApi("deleteGroup", { groupId, expectedOffsets: expectedOffsetsOf(partitions) });
    navigate(linkTo(["groups"]));
  };
  const offsets = group.hasHiddenTopics ? "offsets" : plural(group.offsets.length, "offset");
  return (
    <DeleteDialog
      name={groupId}
      subject={subject}
      obstacle={membersInTheWay(group)}
      loss={`the group with its ${offsets}`}
      submit={submit}
    />
  );
}
