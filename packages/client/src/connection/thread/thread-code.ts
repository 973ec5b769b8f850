/** All of `connection-thread.ts` as one script, so that the thread needs no file. Only the published package has it. */
export const threadCode = (): string | undefined => undefined
