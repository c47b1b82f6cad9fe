/** TypeScript's `NoInfer`, which compilers before 5.4 lack. */
export type Uninferred<T> = [T][T extends unknown ? 0 : never];
