import { useMemo, useState } from "preact/hooks";
import { plural } from "../../core/count-text.ts";
import { excerptOf, type FieldChange, fieldChanges, isChanged } from "../../core/key-history.ts";
import { Button } from "../../components/controls.tsx";
import { ClientText } from "../../components/texts.tsx";

const FIELDS_SHOWN = 8;
const LENGTH_SHOWN = 80;
/** Comparing a whole page of larger states would freeze the tab, so each waits to be asked for. */
const COMPARED_LENGTH_MAX = 64 * 1024;

/** What a record with the value `own` has changed, and what it repeats. */
export function HistoryChanges(props: Readonly<Record<"before" | "after" | "own", string | null>>) {
  const { before, after, own } = props;
  const [isFull, setFull] = useState(false);
  const isLarge = Math.max(before?.length ?? 0, after?.length ?? 0) > COMPARED_LENGTH_MAX;
  const waits = isLarge && !isFull;
  const all = useMemo(
    () => (waits ? [] : fieldChanges(before, after, own)),
    [before, after, own, waits],
  );
  const brief = all.slice(0, FIELDS_SHOWN).map((change) => excerptOf(change, LENGTH_SHOWN));
  const hiddenCount = all.length - brief.length;
  const isCut = brief.some((change, at) => change !== all[at] || change.path.length > LENGTH_SHOWN);
  const label = waits
    ? "Compare these large values"
    : hiddenCount > 0
      ? `Show ${plural(hiddenCount, "more field")}`
      : "Show in full";
  return (
    <>
      {all.length > 0 && (
        <dl class="details mono">
          {(isFull ? all : brief).map((change) => (
            <Field key={change.path} change={change} pathMax={isFull ? Infinity : LENGTH_SHOWN} />
          ))}
        </dl>
      )}
      {!waits && !all.some(isChanged) && own !== null && <small>The same values as before</small>}
      {(isLarge || hiddenCount > 0 || isCut) && (
        <div class="bar">
          <Button label={isFull ? "Show less" : label} onClick={() => setFull(!isFull)} />
        </div>
      )}
    </>
  );
}

function Field({ change, pathMax }: { change: FieldChange; pathMax: number }) {
  const [before, after] = [change.before, change.after].map(
    (text) => text !== undefined && <ClientText text={text} lengthMax={Infinity} />,
  );
  return (
    <div>
      <dt>
        <ClientText text={change.path} lengthMax={pathMax} />
      </dt>
      {isChanged(change) ? (
        <dd>
          {before && <del>{before}</del>} {after && <ins>{after}</ins>}
        </dd>
      ) : (
        <dd>{after}</dd>
      )}
    </div>
  );
}
