/** All of `connection-thread.ts` as one script, for programs in a bundle. Only the published package has it. */
export const THREAD_CODE: string | undefined = undefined
