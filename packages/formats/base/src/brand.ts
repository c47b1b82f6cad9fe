declare const brand: unique symbol;

/** A primitive with its meaning in its type, so that an offset cannot be passed as an index. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };
