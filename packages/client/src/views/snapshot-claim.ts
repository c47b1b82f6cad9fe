import { CodedError } from "@stratalog/base";
import type { Origin } from "../core/origin.ts";
import type { Scope } from "../runtime/scope.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/** What decides the states of a view. */
export interface ViewDefinition {
  readonly topic: string;
  readonly version: number;
  readonly fold: (...args: never[]) => unknown;
  readonly keyOf?: (...args: never[]) => unknown;
  readonly follow?: boolean;
}

/** How this process uses one name in a store. */
interface NameUse {
  /** The newest view that is still open. */
  open?: ViewDefinition | undefined;
  /** The origin and version of the newest view. */
  subject?: string;
  writeCount: number;
  /** Settles when the latest call of the store has ended. */
  idle: Promise<unknown>;
}

const usesByStore = new WeakMap<SnapshotStore, Map<string, NameUse>>();

/**
 * A view's use of its name in a store. The same view may be open twice in a process, because one
 * that is not live need not be closed, and a live one may start before its predecessor ends.
 */
export class SnapshotClaim {
  /** Whether a live view has the name with another closure of the same code, which may differ. */
  readonly hasTwin: boolean;
  readonly #use: NameUse;
  readonly #subject: string;
  #writeCount = 0;

  /** Throws INVALID_CONFIG if a different view is open under the name. */
  constructor(
    { store, name }: { readonly store: SnapshotStore; readonly name: string },
    view: ViewDefinition & { readonly origin: Origin },
    scope: Scope,
  ) {
    const uses = usesByStore.getOrInsert(store, new Map());
    const use = uses.getOrInsert(name, { writeCount: 0, idle: Promise.resolve() });
    const { open } = use;
    const isSameVersion = open?.version === view.version;
    if (open && (open.topic !== view.topic || (isSameVersion && codeOf(open) !== codeOf(view)))) {
      const message = `materialize: another open view has the name ${name} in this store: give each view its own`;
      throw new CodedError("INVALID_CONFIG", message, { details: { name } });
    }
    this.hasTwin = isSameVersion && open.follow === true && open.fold !== view.fold;
    this.#use = use;
    this.#subject = use.subject = `${view.origin} ${view.version}`;
    use.open = view;
    scope.onClose(() => {
      if (use.open === view) use.open = undefined;
    });
  }

  /** Waits for its turn, because calls of the store for one name must not overlap. */
  read<T>(work: () => Promise<T>): Promise<T> {
    return this.#inTurn(() => {
      this.#writeCount = this.#use.writeCount;
      return work();
    });
  }

  /**
   * Does nothing once a view of another version or origin has the name. `isOvertaken` says that
   * another view has written since, so that this one's changes alone would leave a mixture.
   */
  write(work: (isOvertaken: boolean) => Promise<void>): Promise<void> {
    const use = this.#use;
    return this.#inTurn(async () => {
      if (use.subject !== this.#subject) return;
      const isOvertaken = this.#writeCount !== use.writeCount++;
      if (!isOvertaken) this.#writeCount = use.writeCount;
      await work(isOvertaken);
      this.#writeCount = use.writeCount;
    });
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#use.idle.then(work);
    this.#use.idle = Promise.allSettled([result]).then(() => {});
    return result;
  }
}

function codeOf({ fold, keyOf }: ViewDefinition): string {
  return `${String(fold)}\n${String(keyOf)}`;
}
