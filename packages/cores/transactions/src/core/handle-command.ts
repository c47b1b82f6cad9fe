import { unreachable } from "@stratalog/base";
import { add } from "./commands/add.ts";
import { abort, end, finish, timeOut } from "./commands/end.ts";
import { expire, forget } from "./commands/forget.ts";
import { init } from "./commands/init.ts";
import type {
  TransactionCommand,
  TransactionContext,
  TransactionDecision,
} from "./transaction-command.ts";
import type { TransactionsState } from "./transactions-state.ts";

/** Decides on a command. It changes nothing: the records do, once they are replayed. */
export function handleTransactionCommand(
  state: TransactionsState,
  command: TransactionCommand,
  context: TransactionContext,
): TransactionDecision {
  switch (command.type) {
    case "init":
      return init(state, command, context);
    case "add":
      return add(state, command, context);
    case "end":
      return end(state, command, context);
    case "time-out":
      return timeOut(state, command);
    case "abort":
      return abort(state, command);
    case "finish":
      return finish(state, command, context);
    case "forget":
      return forget(state, command);
    case "expire":
      return expire(state, context);
    default:
      return unreachable(command, "a command of transactions");
  }
}
