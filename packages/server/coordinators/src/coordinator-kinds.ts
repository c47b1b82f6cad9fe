import { GROUPS_KIND } from "./groups/groups-kind.ts";
import type { GroupsSettings } from "./groups/groups-partition.ts";
import { CoordinatorTable } from "./host/coordinator-table.ts";
import { TRANSACTIONS_KIND } from "./transactions/transactions-kind.ts";
import type { TransactionsSettings } from "./transactions/transactions-partition.ts";

/** What all kinds read of a broker's settings. */
export type CoordinatorSettings = GroupsSettings & TransactionsSettings;

/** Every kind of coordinator. A new one adds its row, and its settings to the type. */
export const COORDINATORS = new CoordinatorTable<CoordinatorSettings>([
  GROUPS_KIND,
  TRANSACTIONS_KIND,
]);
