import type { ClassicJoined, JoinClassic, Ticket } from "../core/classic/classic-requests.ts";
import { bytesOf, type ClassicHarness, joinRequest } from "./classic-harness.ts";

/** The fields by which a member identifies itself in a request. */
export function identityOf({ memberId, generation }: ClassicJoined) {
  return { memberId, generation };
}

/** Steps of the members of a classic group. `harness` returns the harness of the running test. */
export function classicSteps(harness: () => ClassicHarness) {
  function join(changes: Partial<JoinClassic> = {}): Ticket {
    return harness().join(joinRequest(changes));
  }

  /** The answer of a JoinGroup that succeeded. */
  function joined(ticket: Ticket): ClassicJoined {
    harness().commit();
    const answer = harness().joins.get(ticket);
    if (answer?.ok !== true) {
      throw new Error(`join ${ticket} was answered ${JSON.stringify(answer)}`);
    }
    return answer;
  }

  function codeOf(ticket: Ticket): string | undefined {
    harness().commit();
    const answer = harness().joins.get(ticket) ?? harness().syncs.get(ticket);
    return answer === undefined || answer.ok ? undefined : answer.code;
  }

  /** Sends the leader's SyncGroup, with every member's id as its assignment. */
  function assign(leader: ClassicJoined): Ticket {
    const assignments = leader.members.map(({ memberId }) => {
      return { memberId, assignment: bytesOf(`for ${memberId}`) };
    });
    return harness().sync({ ...identityOf(leader), assignments });
  }

  function assignmentOf(ticket: Ticket): string | undefined {
    harness().commit();
    const answer = harness().syncs.get(ticket);
    return answer?.ok === true ? answer.assignment : undefined;
  }

  /** A stable group of members that join one after the other. */
  function stableGroup(...changes: readonly Partial<JoinClassic>[]): ClassicJoined[] {
    let members: ClassicJoined[] = [];
    for (const one of changes) {
      const fresh = join(one);
      const again = members.map(({ memberId }, index) => join({ ...changes[index], memberId }));
      const tickets = [...again, fresh];
      members = tickets.map((ticket) => joined(ticket));
      for (const member of members) {
        if (member.memberId === member.leaderId) assign(member);
      }
      for (const member of members) harness().sync({ ...identityOf(member), assignments: [] });
      harness().commit();
    }
    return members;
  }

  const heartbeat = (member: ClassicJoined) =>
    harness().act((group) => group.heartbeat(identityOf(member)));

  return { join, joined, codeOf, assign, assignmentOf, stableGroup, heartbeat };
}
