export { drawHappening, type HistoryOutcome, runHistory } from "./group-history.ts";
