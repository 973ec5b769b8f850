/** `pnpm test:extended sweep` plays all tests of load, in full. The test command plays a part. */
export const isSweep = process.env['MODE'] === 'on-demand'
