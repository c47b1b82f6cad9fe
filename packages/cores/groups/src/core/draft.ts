import { type GroupId, present } from "@stratalog/base";
import type { Group, GroupsState } from "./group.ts";
import type { GroupRecord } from "./records.ts";
import { replayGroups } from "./replay.ts";

/**
 * Collects the records of a command and applies each one at once, so that later steps of the
 * handler see it.
 */
export class Draft {
  readonly records: GroupRecord[] = [];
  #state: GroupsState;

  constructor(state: GroupsState) {
    this.#state = state;
  }

  get state(): GroupsState {
    return this.#state;
  }

  add(record: GroupRecord): void {
    this.records.push(record);
    this.#state = replayGroups(this.#state, record);
  }

  find(groupId: GroupId): Group | undefined {
    return this.#state.groups.get(groupId);
  }

  group(groupId: GroupId): Group {
    return present(this.find(groupId), `group ${groupId}`);
  }
}
