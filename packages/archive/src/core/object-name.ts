/** The name of an object of the archive, relative to the store's URL. */
export type ObjectName = string;
