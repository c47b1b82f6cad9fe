export { COORDINATORS } from "./coordinator-kinds.ts";
export { GroupCoordinators } from "./groups/group-coordinators.ts";
export { GROUPS_KIND } from "./groups/groups-kind.ts";
export type { GroupsSettings } from "./groups/groups-partition.ts";
export type { CoordinatorHosts } from "./host/coordinator-table.ts";
export type { StoredCoordinator } from "./host/stored-coordinator.ts";
