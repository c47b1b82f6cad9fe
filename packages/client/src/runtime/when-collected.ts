const REGISTRY = new FinalizationRegistry<WeakRef<() => void>>((callback) => callback.deref()?.());

/**
 * Calls `callback` after `target` has been collected. The caller must hold on to the callback. The
 * registry holds it only weakly, so that it keeps no client in memory.
 */
export function whenCollected(target: object, callback: () => void): void {
  // An unregister token would make V8 keep a table that never shrinks.
  REGISTRY.register(target, new WeakRef(callback));
}
