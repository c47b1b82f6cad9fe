import { formatBytes } from "@stratalog/base";
import { useLayoutEffect, useState } from "preact/hooks";
import { pauseInView } from "../../browser/loading.ts";
import { saveFile } from "../../browser/take-out.ts";
import { inWorker } from "../../browser/worker-client.ts";
import { plural } from "../../core/count-text.ts";
import { EXPORT_FORMATS, type ExportFormat, FILE_SIZE_MAX } from "../../core/record-export.ts";
import { foundText, hasGaps, isCountFinal, type ScanProgress } from "../../core/scan-progress.ts";
import { Button, Segments } from "../../components/controls.tsx";
import { FormDialog } from "../../components/dialog.tsx";
import { Meter } from "../../components/layout.tsx";
import { Callout, showToast } from "../../components/notes.tsx";
import { Moment } from "../../components/texts.tsx";
import type { SavingProgress } from "../../worker/record-saving.ts";
import type { RecordQuery } from "../../worker/record-scan.ts";
import { ScanGaps } from "./feed-status.tsx";

const RESUME_MS = 1_000;

function isComplete({ isDone, cutAtMs, scan }: SavingProgress): boolean {
  return isDone && cutAtMs === undefined && !hasGaps(scan);
}

/** Saves every match of a list. A file that lacks some is written only if the user asks for it. */
export function SaveDialog({ query, listed }: { query: RecordQuery; listed: ScanProgress }) {
  const [format, setFormat] = useState<ExportFormat>("JSON lines");
  const [progress, setProgress] = useState<SavingProgress>();
  const [user] = useState(() => ({ hasClosed: false, takesPart: Promise.withResolvers<true>() }));
  useLayoutEffect(() => () => void (user.hasClosed = true), []);

  const collect = async (id: number): Promise<SavingProgress> => {
    for (;;) {
      const step = await inWorker("saveMore", id);
      setProgress(step);
      if (user.hasClosed || isComplete(step)) return step;
      if (step.isDone && (await Promise.race([user.takesPart.promise, pauseInView(RESUME_MS)])))
        return step;
    }
  };
  const submit = async (): Promise<void> => {
    const id = await inWorker("openSaving", { ...query, ceilings: listed.ends }, format);
    try {
      const last = await collect(id);
      if (user.hasClosed) return;
      const name = `${query.topic}${isComplete(last) ? "" : ".partial"}.${EXPORT_FORMATS[format]}`;
      saveFile(name, [await inWorker("savedFile", id)]);
      showToast(`Saved ${plural(last.lineCount, "record")} as ${name}`);
    } finally {
      setProgress(undefined);
      await inWorker("close", id);
    }
  };

  const all = query.terms.length > 0 ? "all matches" : "all records";
  const title = `Save ${isCountFinal(listed) ? plural(listed.foundCount, "record") : all}`;
  return (
    <FormDialog title={title} verb="Save" stopLabel="Stop" submit={submit}>
      <p>
        This saves {all}, including those that the list has not loaded, in full and oldest first.{" "}
        <code>strata produce --json</code> reads the JSON lines.
      </p>
      {progress === undefined ? (
        <div class="bar">
          <Segments
            label="Format"
            choices={["JSON lines", "CSV"]}
            value={format}
            onChange={setFormat}
          />
        </div>
      ) : (
        <div class="stack tight">
          <Meter share={progress.scan.readCount / progress.scan.totalCount} />
          <small>{foundText(progress.scan)}</small>
        </div>
      )}
      {progress?.isDone && !isComplete(progress) && (
        <LeftOut query={query} progress={progress} onSave={() => user.takesPart.resolve(true)} />
      )}
    </FormDialog>
  );
}

function LeftOut(props: { query: RecordQuery; progress: SavingProgress; onSave: () => void }) {
  const { scan, lineCount, cutAtMs } = props.progress;
  const isBackward = props.query.from === "newest";
  return (
    <div class="stack" role="alert">
      <ScanGaps progress={scan} />
      {cutAtMs !== undefined && (
        <Callout tone="warn">
          <p>
            A file holds about {formatBytes(FILE_SIZE_MAX)}, so this one has only the{" "}
            {isBackward ? "newest" : "oldest"} {plural(lineCount, "record")}. It leaves out the
            rest, from <Moment timeMs={cutAtMs} /> {isBackward ? "back" : "on"}. Narrow the filter,
            or use <code>strata replay {props.query.topic} --json</code>.
          </p>
        </Callout>
      )}
      <div class="bar">
        <Button
          label={`Save only ${plural(lineCount, "record")}`}
          isDisabled={lineCount === 0}
          onClick={props.onSave}
        />
      </div>
    </div>
  );
}
