/** What this package keeps for programs that were written against an earlier release. */

/**
 * The type of a member that programs of one release leave out, and programs of another release use without a
 * check. Only `any` lets both compile.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above
export type Unchecked<_Type> = any
