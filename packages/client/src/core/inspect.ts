/** Names the method whose result `console.log` shows in place of an object. */
const INSPECT = Symbol.for("nodejs.util.inspect.custom");

/**
 * Sets what `console.log` shows of a class's objects. The method is added at run time. Declared in
 * the class, its symbol would make the class's type differ between two installed copies of this
 * package.
 */
export function showAs<T>(type: { readonly prototype: T }, view: (value: T) => object): void {
  Object.defineProperty(type.prototype, INSPECT, {
    value(this: T): object {
      return view(this);
    },
  });
}
