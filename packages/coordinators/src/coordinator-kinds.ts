import { GROUPS_KIND } from "./groups/groups-kind.ts";
import type { GroupsSettings } from "./groups/groups-partition.ts";
import { CoordinatorTable } from "./host/coordinator-table.ts";

/** Every kind of coordinator. A new one adds its row, and its settings to the type. */
export const COORDINATORS = new CoordinatorTable<GroupsSettings>([GROUPS_KIND]);
