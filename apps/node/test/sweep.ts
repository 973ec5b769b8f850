/** `pnpm sweep` plays the tests of load in full. The test command plays a part of each. */
export const isSweep = process.env['MODE'] === 'on-demand'
