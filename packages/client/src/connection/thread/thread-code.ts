/** All of `connection-thread.ts` as one script, for programs in a bundle. Only the published package has it. */
export const threadCode = (): string | undefined => undefined
