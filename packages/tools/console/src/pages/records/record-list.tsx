import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { linkWith, parameter, setParameters } from "../../browser/route.ts";
import { useShortcuts } from "../../browser/shortcuts.ts";
import { placeText, type RecordRow } from "../../core/record-row.ts";
import type { FeedState, RecordFeed } from "../../data/record-feed.ts";
import { Moment } from "../../components/texts.tsx";

const ROW_PIXELS = 36;
const SPARE_ROWS = 8;

/** A column after that of the time. */
export interface RecordColumn {
  readonly title: string;
  /** The style sheet has the width of each, and leaves some out where the list is narrow. */
  readonly width: "partition" | "offset" | "key" | "origin" | "rest" | "size";
  readonly cell: (row: RecordRow) => ComponentChildren;
}

/** Renders only the rows in view, and asks the feed for more near their end. */
export function RecordList(props: {
  feed: RecordFeed;
  state: FeedState;
  columns: readonly RecordColumn[];
  children: ComponentChildren;
}) {
  const { feed, columns, state } = props;
  const { rows } = state;
  const { box, start, end, onScroll, reveal } = useRowWindow(feed, state);
  const chosen = parameter("record");
  const step = (by: number): void => {
    const index = rows.findIndex((row) => placeText(row) === parameter("record")) + by;
    const row = rows[index];
    if (row === undefined) return;
    setParameters({ record: placeText(row) });
    reveal(index);
  };
  useShortcuts({ j: () => step(1), k: () => step(-1) });
  return (
    <div ref={box} class="records" onScroll={onScroll} style={{ "--row": `${ROW_PIXELS}px` }}>
      <div role="table" aria-label="Records" aria-rowcount={rows.length + 1}>
        <div role="row" class="record head" aria-rowindex={1}>
          <div role="columnheader" data-width="time">
            Time
          </div>
          {columns.map(({ title, width }) => (
            <div key={title} role="columnheader" data-width={width}>
              {title}
            </div>
          ))}
        </div>
        <div
          role="rowgroup"
          style={{ height: `${rows.length * ROW_PIXELS}px`, paddingTop: `${start * ROW_PIXELS}px` }}
        >
          {rows.slice(start, end).map((row, index) => (
            <div
              key={placeText(row)}
              role="row"
              class="record"
              aria-rowindex={start + index + 2}
              aria-current={placeText(row) === chosen}
            >
              <div role="cell" data-width="time">
                <a href={linkWith({ record: placeText(row) })}>
                  <Moment timeMs={row.timestampMs} />
                </a>
              </div>
              {columns.map(({ title, width, cell }) => (
                <div key={title} role="cell" data-width={width}>
                  {cell(row)}
                </div>
              ))}
            </div>
          ))}
        </div>
      </div>
      {props.children}
    </div>
  );
}

function useRowWindow(feed: RecordFeed, { rows, firstIndex, status }: FeedState) {
  const box = useRef<HTMLDivElement>(null);
  const shownFirst = useRef(firstIndex);
  const [scrolled, setScrolled] = useState(0);
  const topRow = (): number => Math.floor((box.current?.scrollTop ?? 0) / ROW_PIXELS);
  const onScroll = (): void => setScrolled(topRow());
  const viewRows = Math.ceil(Math.max(innerHeight, screen.height) / ROW_PIXELS) + SPARE_ROWS;
  useLayoutEffect(() => {
    // Rows that come or go above the view must not move it, unless it follows the newest.
    const shift = shownFirst.current - firstIndex;
    shownFirst.current = firstIndex;
    if (shift !== 0 && box.current !== null && box.current.scrollTop > 0)
      box.current.scrollTop += shift * ROW_PIXELS;
    onScroll();
    if (status === "resting" && topRow() + viewRows >= rows.length) void feed.more();
  });
  const reveal = (index: number): void => {
    if (box.current === null) return;
    const lowest = (index + 2) * ROW_PIXELS - box.current.clientHeight;
    box.current.scrollTop = Math.min(index * ROW_PIXELS, Math.max(lowest, box.current.scrollTop));
  };
  const start = Math.max(0, Math.min(scrolled, rows.length) - SPARE_ROWS);
  return { box, start, end: scrolled + viewRows, onScroll, reveal };
}
