import { firstTopicSnippet } from "../../core/snippets.ts";
import { may } from "../../data/session.ts";
import { CodeSample } from "../../parts/code-sample.tsx";
import { Button } from "../../parts/controls.tsx";
import { openDialog } from "../../parts/dialog.tsx";
import { EmptyState } from "../../parts/notes.tsx";
import { NoneVisible } from "../../parts/rights.tsx";
import { CreateTopicDialog } from "./topic-dialogs.tsx";

export function FirstTopic() {
  if (!may("describeTopic", "*")) return <NoneVisible things="topics" />;
  return (
    <EmptyState title="No topics yet">
      <p>A topic is a named log of records, split into partitions that the brokers replicate.</p>
      <Button
        changesCluster
        look="primary"
        icon="plus"
        label="Create the first topic"
        needs={[["createTopic"]]}
        onClick={() => openDialog(<CreateTopicDialog />)}
      />
      <CodeSample snippet={firstTopicSnippet} />
    </EmptyState>
  );
}
