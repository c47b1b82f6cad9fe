import { momentText, utcText } from "../browser/calendar.ts";
import { linkTo } from "../browser/route.ts";
import { type Preview, visible } from "../core/byte-text.ts";
import { jsonTokens } from "../core/json-text.ts";
import { placeText, type PlaceInTopic } from "../core/record-row.ts";

/** Text that a client chose. It cannot hide or reorder the text around it. */
export function ClientText({ text, lengthMax = 2_000 }: { text: string; lengthMax?: number }) {
  return (
    <bdi>
      {visible(text.slice(0, lengthMax))}
      {text.length > lengthMax && "…"}
    </bdi>
  );
}

export function PreviewText({
  preview: { kind, text, schemaId },
  whenNull,
}: {
  preview: Preview;
  whenNull: string;
}) {
  if (text === "" && schemaId === undefined)
    return <i class="muted">{kind === "null" ? whenNull : "empty"}</i>;
  return (
    <span class="mono">
      {schemaId !== undefined && (
        <i class="muted" title={`Schema id ${schemaId}`}>
          #{schemaId}{" "}
        </i>
      )}
      {kind === "binary" && <i class="muted">hex </i>}
      <ClientText text={text} />
    </span>
  );
}

export function ColouredJson({ json }: { json: string }) {
  const tokens = Array.from(jsonTokens(json), ({ kind, text, start }) =>
    kind === "space" || kind === "mark" ? (
      visible(text)
    ) : (
      <bdi key={start} class={`json-${kind}`}>
        {visible(text)}
      </bdi>
    ),
  );
  return <>{tokens}</>;
}

/** A time in the preferred zone, with UTC on hover. */
export function Moment({ timeMs }: { timeMs: number }) {
  const [day, time] = momentText(timeMs).split(" ");
  return (
    <time title={utcText(timeMs)}>
      {time && <span class="day">{day} </span>}
      {time ?? day}
    </time>
  );
}

export function RecordLink({ topic, place }: { topic: string; place: PlaceInTopic }) {
  const { partition, offset } = place;
  return (
    <a
      href={linkTo(["topics", topic], {
        partition,
        from: "offset",
        at: offset,
        record: placeText(place),
      })}
    >
      <ClientText text={topic} />, partition {partition}, offset {offset}
    </a>
  );
}
