/** Strokes on a grid of 16 by 16. */
const STROKES = {
  cluster: "M6 2h4v4H6zM1.5 10h4v4h-4zM10.5 10h4v4h-4zM8 6v2M3.5 10V8h9v2",
  topics: "M2 4h12M2 8h12M2 12h7",
  queues: "M2 4.5v7M5.5 4.5v7M9 8h5.5M12 5.5L14.5 8 12 10.5",
  groups:
    "M6 7.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM1.5 14a4.5 4 0 0 1 9 0M11 3a2.3 2.3 0 0 1 0 4M12.5 10.5c1.2.7 2 2 2 3.5",
  transactions: "M4.5 2.5H2v11h2.5M11.5 2.5H14v11h-2.5M5.5 8.2l1.8 1.8 3.2-3.8",
  user: "M8 7.5A2.7 2.7 0 1 0 8 2a2.7 2.7 0 0 0 0 5.5zM3 14a5 4 0 0 1 10 0",
  letters: "M2 3.5h12v9H2zM2 4.5l6 4.5 6-4.5",
  settings: "M2 5h12M2 11h12M6 3v4M10 9v4",
  search: "M7 12A5 5 0 1 0 7 2a5 5 0 0 0 0 10zM11 11l3 3",
  display: "M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12zM8 2v12M8 6h5M8 10h5",
  sort: "M5 6l3-3 3 3M5 10l3 3 3-3",
  down: "M8 3v10M4.5 9.5L8 13l3.5-3.5",
  close: "M4 4l8 8M12 4l-8 8",
  copy: "M6 6h8v8H6zM10 3V2H2v8h1",
  check: "M3 8.5l3.5 3.5L13 4.5",
  plus: "M8 3v10M3 8h10",
  code: "M5 4L1.5 8 5 12M11 4l3.5 4-3.5 4",
  save: "M8 2v8M5 7l3 3 3-3M2.5 13.5h11",
  play: "M4.5 3v10l8-5z",
  pause: "M5.5 3v10M10.5 3v10",
  reload: "M13 10a5.3 5.3 0 1 1 0-4M13.5 2.5V6H10",
  back: "M5.5 2.5L2.5 6l3 3M2.5 6H10a3.5 3.5 0 0 1 0 7H7",
};

export type IconName = keyof typeof STROKES;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={STROKES[name]} />
    </svg>
  );
}
