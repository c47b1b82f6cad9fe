import { firstTopicSnippet } from "../../core/snippets.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../components/code-sample.tsx";
import { Button } from "../../components/controls.tsx";
import { openDialog } from "../../components/dialog.tsx";
import { EmptyState } from "../../components/notes.tsx";
import { NoneVisible } from "../../components/rights.tsx";
import { CreateTopicDialog } from "./topic-dialogs.tsx";

export function FirstTopic() {
  if (!may("describeTopic", "*")) return <NoneVisible things="topics" />;
  return (
    <EmptyState title="No topics yet">
      <p>A topic is a named log of records, split into partitions that the brokers replicate.</p>
      <Button
        changesCluster
        variant="primary"
        icon="plus"
        label="Create the first topic"
        needs={[["createTopic"]]}
        onClick={() => openDialog(<CreateTopicDialog />)}
      />
      <CodeSample snippet={firstTopicSnippet} />
    </EmptyState>
  );
}
