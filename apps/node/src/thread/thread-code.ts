/** All of `node-thread.ts` as one script. Only the published package has it. */
export const THREAD_CODE: string | undefined = undefined
