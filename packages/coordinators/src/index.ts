export { forgetCoordinator, snapshotPrefix } from "./coordinator-replica.ts";
export { GroupCoordinators } from "./group-coordinators.ts";
