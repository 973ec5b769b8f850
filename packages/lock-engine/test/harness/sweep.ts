/** `pnpm test:extended sweep` plays the long random tests in full. The test command plays the first part of each. */
export const isSweep = process.env['MODE'] === 'on-demand'

/** The part of a full number of seeds or calls that this run plays. */
export const partOf = (full) => (isSweep ? full : Math.ceil(full / 5))

/** How often something must happen in this run. Rare things come unevenly, so a short run needs less than its part. */
export const floorOf = (full) => (isSweep ? full : Math.ceil(full / 10))
