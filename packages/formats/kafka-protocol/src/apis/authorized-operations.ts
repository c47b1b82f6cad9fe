/** Stands for "not asked for" in a field of authorized operations. */
export const NO_OPERATIONS = -0x8000_0000;
