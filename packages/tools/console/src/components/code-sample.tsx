import { useMemo, useState } from "preact/hooks";
import { useObserved } from "../browser/observable.ts";
import type { SnippetFor } from "../core/snippets.ts";
import { clientAddresses, roster } from "../data/cluster.ts";
import { session } from "../data/session.ts";
import { Button, CopyButton, Segments } from "./controls.tsx";
import { Dialog, openDialog } from "./dialog.tsx";
import { ClientText } from "./texts.tsx";

/** Code to copy, with the addresses of this cluster. */
export function CodeSample({ snippet }: { snippet: SnippetFor }) {
  const known = useObserved(roster);
  const brokers = known === undefined ? [] : clientAddresses(known);
  const { command, program } = useMemo(() => snippet(brokers), [snippet, brokers.join()]);
  const choices = command === undefined ? ["Program"] : ["Command", "Program"];
  const [choice, choose] = useState(choices[0] ?? "");
  const code = choice === "Command" ? (command ?? program) : program;
  if (known === undefined) return null;
  return (
    <div class="sample stack tight">
      <div class="bar apart">
        <Segments label="Kind of code" choices={choices} value={choice} onChange={choose} />
        <CopyButton label="Copy code" text={() => code} />
      </div>
      <pre>
        <ClientText text={code} />
      </pre>
      {session.value.viewer?.mode === "enforce" && (
        <small>
          The code contains no credentials. Add yours with{" "}
          <code>{choice === "Command" ? "--user or --token-file" : "connect({ auth })"}</code>.
        </small>
      )}
    </div>
  );
}

export function CodeButton({
  title,
  note,
  snippet,
}: {
  title: string;
  note?: string;
  snippet: SnippetFor;
}) {
  const dialog = (
    <Dialog title={title}>
      {note && <p class="muted">{note}</p>}
      <CodeSample snippet={snippet} />
    </Dialog>
  );
  return <Button icon="code" label="As code" onClick={() => openDialog(dialog)} />;
}
