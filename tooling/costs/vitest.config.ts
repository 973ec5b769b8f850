// @boundaries-ignore Vitest does not look for its configuration in parent folders.
export { default } from '../../vitest.config.ts'
