export { createLink } from './create-link.ts'
export { LINK_LIMITS } from './limits.ts'
