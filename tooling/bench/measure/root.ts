import { fileURLToPath } from 'node:url'

export const HERE: string = fileURLToPath(new URL('../../..', import.meta.url))

const { BENCH_CHECKOUT: other } = process.env

/** The checkout whose packages this process measures. */
export const ROOT: string = other ?? HERE
