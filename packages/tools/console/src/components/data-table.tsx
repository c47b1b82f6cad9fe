import type { ComponentChildren } from "preact";
import { parameter, setParameters } from "../browser/route.ts";
import { countText } from "../core/count-text.ts";
import { Button } from "./controls.tsx";
import { Icon } from "./icon.tsx";

export interface TableColumn<Row> {
  readonly title: string;
  /** "number" is aligned to the right; "extra" is left out on a small screen. */
  readonly variant?: "number" | "extra" | "number extra" | "name";
  /** On a small screen, the cell takes a line of its own, unless it is empty. */
  readonly isWide?: boolean;
  /** A number is shown as a count, undefined as a dash. */
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the title a button, which asks for the largest first. The page sorts, with `largestFirst`. */
  readonly sortName?: string;
}

export function DataTable<Row>({
  label,
  columns,
  rows,
  whenEmpty = "Nothing matches.",
}: {
  label: string;
  columns: readonly TableColumn<Row>[];
  rows: readonly Row[];
  whenEmpty?: string | undefined;
}) {
  const shown = (content: ComponentChildren): ComponentChildren =>
    typeof content === "number"
      ? countText(content)
      : (content ?? <span class="muted absent">–</span>);
  return (
    <div class="card scroller" tabIndex={0} role="group" aria-label={label}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <ColumnHead key={column.title} {...column} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>
              {columns.map(({ title, variant, isWide, cell }) => (
                <td key={title} class={variant} data-wide={isWide}>
                  {shown(cell(row))}
                </td>
              ))}
            </tr>
          ))}
          {rows.length === 0 && (
            <tr>
              <td class="muted" colSpan={columns.length}>
                {whenEmpty}
              </td>
            </tr>
          )}
        </tbody>
      </table>
    </div>
  );
}

/** A second click returns to the list's usual order. */
function ColumnHead({ title, variant, isWide, sortName }: Omit<TableColumn<never>, "cell">) {
  const isSorted = sortName === parameter("sort");
  const toggle = (): void =>
    setParameters({ sort: isSorted ? undefined : sortName, page: undefined });
  return (
    <th class={variant} data-wide={isWide} aria-sort={isSorted ? "descending" : undefined}>
      {sortName === undefined ? (
        title
      ) : (
        <button
          type="button"
          class="sort"
          title={isSorted ? "Sort by name" : "Show the largest first"}
          onClick={toggle}
        >
          {title}
          <Icon name={isSorted ? "down" : "sort"} />
        </button>
      )}
    </th>
  );
}

/** An item whose figure is unknown may be the largest, so it comes before all others. */
export function largestFirst<Item>(
  items: readonly Item[],
  figureOf: (item: Item) => number | undefined,
): readonly Item[] {
  return items
    .map((item) => ({ item, figure: figureOf(item) ?? Number.MAX_VALUE }))
    .sort((a, b) => b.figure - a.figure)
    .map(({ item }) => item);
}

/** The items of the page that the URL names, and the buttons to the other pages. */
export function paged<Item>(items: readonly Item[], size = 50) {
  const count = Math.ceil(items.length / size);
  const index = Math.max(0, Math.min(count, Number.parseInt(parameter("page"), 10) || 1) - 1);
  return {
    rows: items.slice(index * size, (index + 1) * size),
    pager: (
      <Pager
        noun="Page"
        index={index}
        count={count}
        onChange={(next) => setParameters({ page: next + 1 })}
      />
    ),
  };
}

export function Pager({
  noun,
  index,
  count,
  onChange,
}: {
  noun: string;
  index: number;
  count: number;
  onChange: (index: number) => void;
}) {
  if (count < 2) return null;
  return (
    <div class="bar end">
      <span class="muted">
        {noun} {countText(index + 1)} of {countText(count)}
      </span>
      <Button label="Previous" isDisabled={index === 0} onClick={() => onChange(index - 1)} />
      <Button label="Next" isDisabled={index === count - 1} onClick={() => onChange(index + 1)} />
    </div>
  );
}
